/**
 * Replaces this process with another Node binary. The process keeps its ID, so signals, systemd and container runtimes reach the member itself. A
 * parent process could not forward SIGSTOP. Node 20 lacks `process.execve`, so this file calls the C library. It must also run on old Node versions.
 */
import { getSystemErrorName } from 'node:util';
import { loadLibc } from '../storage/fs/libc.ts';

const STANDARD_DESCRIPTORS = [0, 1, 2];

/** Passes on this process's environment and Node options, such as the tsx loader. Rejects if the binary cannot be started, and otherwise never returns. */
export async function reexec({
	node,
	script,
	argv,
}: {
	readonly node: string;
	readonly script: string;
	readonly argv: readonly string[];
}): Promise<never> {
	const libc = await loadLibc();
	const dup = libc.declare<(descriptor: number) => number>('int dup(int)');
	const dup2 = libc.declare<(from: number, to: number) => number>('int dup2(int, int)');
	const close = libc.declare<(descriptor: number) => number>('int close(int)');
	const execv = libc.declare<(path: string, args: readonly (string | null)[]) => number>('int execv(const char *, const char **)');
	const failure = (call: string): Error => new Error(`${call} failed with ${getSystemErrorName(-libc.errno())}`);
	// Node marks these descriptors as close-on-exec. A duplicate does not have that mark.
	for (const descriptor of STANDARD_DESCRIPTORS) {
		const copy = dup(descriptor);
		if (copy < 0 || dup2(copy, descriptor) < 0) {
			throw failure('dup');
		}
		close(copy);
	}
	execv(node, [node, ...process.execArgv, script, ...argv, null]);
	throw failure('execv');
}
