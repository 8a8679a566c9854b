/** Runs cases: starts a cluster for each system, measures the systems in alternating runs, and adds the runs to a report. */
import type { Report } from '../harness/report.ts';
import { type Measured, notesOf } from '../harness/results.ts';
import { sum } from '../harness/sample.ts';
import { openSession, type Session } from '../harness/session.ts';
import type { RunOptions, SelectedCase, Step } from './case.ts';
import { serversOf } from './systems.ts';
import { describeStep } from './table.ts';

interface Options extends RunOptions {
	/** If true, the caller prints its own summary, so only the errors of a step are printed, unless `verbose` is set. */
	readonly hasSummary?: boolean;
}

/** The steps, by title, that a system runs before it is the next system's turn. */
type Turn = readonly (readonly [string, Step])[];

/** A run that fails is reported, and sets the exit code. Its cluster is replaced for the next run. */
export async function runCases(cases: readonly SelectedCase[], options: Options, report: Report): Promise<void> {
	const total = sum(cases.map(({ systems, runs, steps }) => systems.length * runs * Object.keys(steps).length));
	const showProgress = (what: string): void => report.progress.show(report.samples.length / total, what);
	for (const each of cases) {
		await new CaseRunner(each, options, { report, showProgress }).run();
	}
}

interface Ports {
	readonly report: Report;
	readonly showProgress: (what: string) => void;
}

class CaseRunner {
	readonly #case: SelectedCase;
	readonly #options: Options;
	readonly #ports: Ports;
	readonly #sessions = new Map<string, Session>();

	constructor(each: SelectedCase, options: Options, ports: Ports) {
		this.#case = each;
		this.#options = options;
		this.#ports = ports;
	}

	async run(): Promise<void> {
		const { systems, runs, isConcurrent, isSequence, isFresh } = this.#case;
		const steps = Object.entries(this.#case.steps);
		const groups = isConcurrent ? [systems] : systems.map((system) => [system]);
		// All clusters start before the first run, so that a start does not separate the runs that are compared.
		for (const system of isFresh ? [] : systems) {
			await this.#attempt(system, [], 1);
		}
		for (const turn of isSequence ? [steps] : steps.map((step) => [step])) {
			for (let run = 1; run <= runs; run++) {
				for (const group of groups) {
					await Promise.all(group.map((system) => this.#attempt(system, turn, run)));
					this.#ports.report.save();
				}
			}
			for (const [title] of turn) {
				this.#print(`${this.#case.name}/${title}`);
			}
		}
		await Promise.all(systems.map((system) => this.#close(system)));
	}

	async #attempt(system: string, turn: Turn, run: number): Promise<void> {
		const { report, showProgress } = this.#ports;
		let what = `the start of ${this.#case.name} on ${system}`;
		try {
			const session = this.#sessions.get(system) ?? (await this.#open(system, run));
			for (const [title, body] of turn) {
				const step = `${this.#case.name}/${title}`;
				what = `${step}, run ${run} on ${system}`;
				showProgress(what);
				report.samples.push({ step, system, run, ...(await measure(session, body, this.#options.scale)) });
			}
			await (this.#case.isFresh ? this.#close(system) : session.settle());
		} catch (error) {
			report.failures.push(`${what}: ${error}`);
			report.progress.print(`FAILED ${report.failures.at(-1)}`);
			process.exitCode = 1;
			await this.#close(system);
		}
	}

	async #open(name: string, run: number): Promise<Session> {
		this.#ports.showProgress(`the start of ${this.#case.name} on ${name}`);
		const { baseline, dataRoot, scale, seed } = this.#options;
		const flags = [...(this.#case.flags ?? []), ...this.#options.flags.split(' ').filter((flag) => flag !== '')];
		const servers = await serversOf(name, { flags, baseline });
		const session = await openSession({ ...this.#case, ...servers, name, dataRoot, seed: seed + 1_000 * (run - 1) });
		this.#sessions.set(name, session);
		await this.#case.prepare?.(session, scale);
		return session;
	}

	async #close(system: string): Promise<void> {
		const session = this.#sessions.get(system);
		this.#sessions.delete(system);
		await session?.close();
	}

	#print(step: string): void {
		const { report } = this.#ports;
		const { hasSummary, verbose } = this.#options;
		const notes = notesOf(report, step);
		if (verbose || !hasSummary) {
			report.progress.print([describeStep(report, step, this.#case.systems, verbose), ...notes].join('\n'));
		} else if (notes.length > 0) {
			report.progress.print([step, ...notes].join('\n'));
		}
	}
}

/** Each step begins with new connections to all running members. */
async function measure(session: Session, step: Step, scale: number): Promise<Measured> {
	const { cluster, member: first } = session;
	const leader = await cluster.leader();
	if (session.name.startsWith('mixed') && leader !== first) {
		await leader.call('maintenance/transfer-leadership', { targetID: (await first.status()).header.member_id });
	}
	await session.connect(cluster.awake.map(({ endpoint }) => endpoint));
	const readTerm = async (): Promise<number> => (await (await cluster.leader()).client.status()).raftTerm;
	const term = await readTerm();
	const measured = await step(session, scale);
	const counts = { failures: sum(Object.values(measured.errors ?? {})), elections: (await readTerm()) - term };
	return { ...measured, figures: { ...measured.figures, ...counts } };
}
