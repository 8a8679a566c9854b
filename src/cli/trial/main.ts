/** `quorate trial`: runs the steps until they finish, fail or are interrupted, and then removes the copy. See docs/how-to/trial.md. */
import { constants } from 'node:os';
import { Input } from '../../admin/ctl/input.ts';
import { readSourceFlags } from '../../admin/ctl/migrate/source-flags.ts';
import { usageError } from '../../base/arguments/command-line.ts';
import { Failure } from '../../base/arguments/failure.ts';
import { reasonOf } from '../../base/reason.ts';
import { endWithCode, printOrExit } from '../../daemon/fatal-exit.ts';
import { checkLmdbAddon } from '../../daemon/preflight/lmdb-addon.ts';
import { exitWith } from '../../runtime/process/exit.ts';
import { isOnTerminal } from '../../runtime/process/ignored-signals.ts';
import type { SourceOptions } from '../../services/migration/source.ts';
import { problemOfSource } from '../../services/migration/source-problems.ts';
import { readTrialArguments, TRIAL, type TrialArguments } from './arguments.ts';
import { checkConfiguration } from './configuration.ts';
import { Progress } from './progress.ts';
import { type Findings, reportOf, textOf } from './report.ts';
import { TrialSource } from './source.ts';
import { type Trial, tryCluster, tryFile } from './steps.ts';
import { Workspace } from './workspace.ts';

const EXIT_UNFINISHED = 1;
const EXIT_PROBLEM = 3;
const EXIT_SIGNAL_BASE = 128;

export async function runTrial(argv: readonly string[]): Promise<void> {
	const args = readTrialArguments(argv);
	if (args.kind !== 'trial') {
		return printOrExit(args);
	}
	const origin = args.file ?? (await readSource(args));
	// A trial whose member cannot start must not burden etcd with a snapshot first.
	checkLmdbAddon({ unsafeAllowUnpatchedLmdb: false });
	const steps = async (trial: Trial): Promise<Findings> =>
		typeof origin === 'string' ? tryFile(origin, trial) : tryCluster(await TrialSource.open(origin), trial);
	// Progress lines may be lost, and `print` reports its own error.
	for (const stream of [process.stdout, process.stderr]) {
		stream.on('error', () => {});
	}
	try {
		const report = reportOf(await inWorkspace(args, steps));
		await print(args.isJson ? `${JSON.stringify(report)}\n` : `\n${textOf(report)}`);
		exitWith(report.verdict === 'ok' ? 0 : EXIT_PROBLEM);
	} catch (error) {
		const exitCode = error instanceof Failure ? error.exitCode : EXIT_UNFINISHED;
		if (exitCode === EXIT_SIGNAL_BASE + constants.signals.SIGHUP) {
			// After an ordinary exit, a launcher would abort while it resets the closed terminal.
			process.removeAllListeners('SIGHUP').kill(process.pid, 'SIGHUP');
		}
		endWithCode(exitCode, `quorate: ${reasonOf(error)}`);
	}
}

function print(report: string): Promise<void> {
	return new Promise((resolve, reject) => {
		process.stdout.write(report, (error) => (error ? reject(new Error(`cannot print the report: ${error.message}`)) : resolve()));
	});
}

/** Exits if a flag is invalid. */
async function readSource({ flags }: TrialArguments): Promise<SourceOptions> {
	const refuse = (problem: string): never => {
		const { exitCode, line } = usageError(TRIAL, problem);
		endWithCode(exitCode, line);
	};
	const given = await readSourceFlags(flags, new Input(process)).catch((error: unknown) => refuse(reasonOf(error)));
	const problem = problemOfSource(given);
	return problem === null ? { ...given, clusterId: null } : refuse(problem);
}

/** After a failure, the steps are abandoned instead of canceled, so the caller must end the process. */
async function inWorkspace(args: TrialArguments, steps: (trial: Trial) => Promise<Findings>): Promise<Findings> {
	// etcd's flags can have relative paths, and the workspace changes the working directory.
	const configuration = await checkConfiguration({ argv: args.etcdFlags, environment: process.env });
	const { promise: failure, reject: fail } = Promise.withResolvers<never>();
	const signals: readonly NodeJS.Signals[] = ['SIGINT', 'SIGTERM', 'SIGQUIT', ...(isOnTerminal() ? (['SIGHUP'] as const) : [])];
	for (const signal of signals) {
		process.on(signal, () => fail(new Failure(EXIT_SIGNAL_BASE + constants.signals[signal], 'the trial was interrupted, and its copy is removed')));
	}
	const workspace = await Promise.race([failure, Workspace.open(args.directory)]);
	const progress = new Progress();
	try {
		return await Promise.race([failure, steps({ args, configuration, workspace, progress, fail })]);
	} finally {
		progress.end();
		await workspace.close();
	}
}
