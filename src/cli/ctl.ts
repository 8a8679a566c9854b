/** The process entry point of `quorate ctl`. */
import { type ProcessIo, runCtl } from '../admin/ctl/main.ts';
import { rawText } from '../admin/ctl/raw-text.ts';
import { ignoreTlsVariable } from '../runtime/process/tls-variable.ts';
import { hidePasswords } from './process-title.ts';
import { bytesOfArguments } from './raw-arguments.ts';

/** The exit code that a shell reports for SIGPIPE. */
const PIPE_CLOSED = 141;
/** The time that connections get to close after the command has finished. */
const LINGER_MILLISECONDS = 200;

/** The index of the first argument, for `quorate ctl doctor`, `etcdctl doctor` and the shorthand `quorate doctor`. */
const ARGS_START = process.argv[2] === 'ctl' || process.argv[2] === 'etcdctl' ? 3 : 2;

const argv = bytesOfArguments(process.argv.slice(ARGS_START)).map(rawText);
hidePasswords();
/** The programs that `lock` and `watch` run for the user get the original environment. */
const io: ProcessIo = Object.create(process, { env: { value: { ...process.env } } });
ignoreTlsVariable();

// Exit quietly when the reader closes the pipe, as in `get --prefix '' | head`.
process.stdout.on('error', () => process.exit(PIPE_CLOSED));
export const finished: Promise<void> = runCtl(argv, io, process.argv[2] === 'etcdctl' ? 'etcdctl' : undefined).then((code) => {
	// Prefer a natural exit, because process.exit deadlocks if a V8 compiler thread is waiting for a garbage collection. exitWith (exit.ts) is
	// unsuitable here, because it would leave the calling script's pipes in non-blocking mode.
	process.exitCode = code;
	setTimeout(() => process.exit(code), LINGER_MILLISECONDS).unref();
});
