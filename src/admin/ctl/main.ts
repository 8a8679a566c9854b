/** The entry point of `quorate ctl`: parses the arguments and runs the selected command. */
import type { Writable } from 'node:stream';
import type { FlagValues } from '../../base/arguments/flag-values.ts';
import { helpOf, nameOf } from '../../base/arguments/help.ts';
import { type ParseResult, parse, subcommandSuggestion } from '../../base/arguments/parse-command.ts';
import { must } from '../../base/assert.ts';
import { timerBound } from '../../base/timer-bound.ts';
import { EXIT, Failure, type Run } from './command.ts';
import { ROOT } from './commands.ts';
import { channelOptions, readEnvironment, settingsOf } from './global-flags.ts';
import { Input, type Source } from './input.ts';
import { Output } from './output.ts';
import { Session, textOfError } from './session.ts';

/** The parts of `process` that commands use, so that tests can replace them. */
export interface ProcessIo extends Source {
	readonly stdout: Writable;
	readonly stderr: Writable;
	readonly env: Readonly<Record<string, string | undefined>>;
}

const REQUEST_BYTES_MAX = 2 * 2 ** 20;

/** `argv` holds the arguments after `ctl`, and `name` is the command that the user typed. Returns the exit code once all output has been flushed. */
export async function runCtl(argv: readonly string[], io: ProcessIo = process, name = ROOT.name): Promise<number> {
	const out = new Output(io.stdout);
	const code = await run(parse({ ...ROOT, name }, argv), out, io);
	await out.end();
	return code;
}

async function run(parsed: ParseResult<() => Promise<Run>>, out: Output, io: ProcessIo): Promise<number> {
	if (parsed.kind === 'error') {
		io.stderr.write(`Error: ${parsed.problem}\nRun '${nameOf(parsed.path)} --help' for usage.\n`);
		return EXIT.error;
	}
	const { kind, path, args, argsBeforeDashes, flags } = parsed;
	if (kind === 'help') {
		out.write(helpOf(path));
		// etcdctl exits with 0 here, so a script with a misspelled `snapshot save` concludes that it has a backup.
		if (args.length > 0 && !flags.isOn('help')) {
			out.flush();
			io.stderr.write(`Error: unknown command "${args[0]}" for "${nameOf(path)}"${subcommandSuggestion(path, args[0] ?? '')}\n`);
			return EXIT.error;
		}
		return 0;
	}
	const warn = (line: string): void => {
		out.flush();
		io.stderr.write(`${line}\n`);
	};
	const { env } = io;
	const input = new Input(io);
	let session: Session | null = null;
	try {
		for (const warning of [...readEnvironment(flags, env), ...flags.warnings().map((line) => `Warning: ${line}`)]) {
			warn(warning);
		}
		for (const setting of flags.isOn('debug') ? settingsOf(flags) : []) {
			warn(setting);
		}
		session = sessionOf(flags, input);
		const execute = await must(path.at(-1)?.load, 'the load function of the command')();
		await execute({ args, argsBeforeDashes, flags, root: path[0] ?? ROOT, env, input, out, warn, session });
		return 0;
	} catch (error) {
		const text = textOfError(error);
		if (text !== '') {
			warn(`Error: ${text}`);
		}
		return exitCodeOf(error);
	} finally {
		await session?.close();
	}
}

/** etcdctl reports a failed login as a connection error. */
function exitCodeOf(error: unknown): number {
	if (error instanceof Failure) {
		return error.exitCode;
	}
	return error instanceof Error && error.message.startsWith('etcdserver: authentication failed') ? EXIT.badConnection : EXIT.error;
}

function sessionOf(flags: FlagValues, input: Input): Session {
	const requestBytesMax = Number(flags.integer('max-request-bytes'));
	return new Session({
		channel: () =>
			channelOptions(flags, {
				password: async (prompt) => (await import('./password.ts')).promptPassword(prompt, input),
				endpoints: async () => (await import('../../clients/flags/srv-endpoints.ts')).discoverEndpoints(flags),
			}),
		commandMs: timerBound(flags.milliseconds('command-timeout')),
		token: flags.text('auth-jwt-token'),
		requestBytesMax: requestBytesMax <= 0 ? REQUEST_BYTES_MAX : requestBytesMax,
		responseBytesMax: Number(flags.integer('max-recv-bytes')),
	});
}
