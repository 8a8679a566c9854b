/**
 * Replaces this process with another Node binary. The process keeps its ID, so signals, systemd and container runtimes reach the member itself. A
 * parent process could not forward SIGSTOP. This file must also run on old Node versions, which lack `process.execve`, so it calls the C library.
 */
import { readdirSync, readlinkSync } from 'node:fs';
import { getSystemErrorName } from 'node:util';
import { orNull } from '../base/reason.ts';
import { loadLibc } from '../storage/fs/libc.ts';

const STANDARD_DESCRIPTORS = [0, 1, 2];

/** Passes on this process's environment. `args` follow the binary's name. Rejects if the binary cannot be started, and otherwise never returns. */
export async function reexec(node: string, args: readonly (string | Uint8Array)[]): Promise<never> {
	const libc = await loadLibc();
	const dup = libc.declare<(descriptor: number) => number>('int dup(int)');
	const dup2 = libc.declare<(from: number, to: number) => number>('int dup2(int, int)');
	const close = libc.declare<(descriptor: number) => number>('int close(int)');
	const execv = libc.declare<(path: string, args: readonly (Uint8Array | null)[]) => number>('int execv(const char *, const void **)');
	const failure = (call: string): Error => new Error(`${call} failed with ${getSystemErrorName(-libc.errno())}`);
	// Node marks the inherited descriptors as close-on-exec. A duplicate does not have that mark.
	for (const descriptor of inheritedDescriptors()) {
		const copy = dup(descriptor);
		if (copy < 0 || dup2(copy, descriptor) < 0) {
			throw failure('dup');
		}
		close(copy);
	}
	execv(node, [...[node, ...args].map((arg) => Buffer.concat([Buffer.from(arg), Buffer.of(0)])), null]);
	throw failure('execv');
}

/** An option can name a descriptor, as in /dev/fd/3. Node's own few pipes cannot be told from inherited ones, and also stay open. */
function inheritedDescriptors(): readonly number[] {
	if (process.platform !== 'linux') {
		return STANDARD_DESCRIPTORS;
	}
	const isKept = (name: string): boolean => orNull(() => readlinkSync(`/proc/self/fd/${name}`))?.startsWith('anon_inode:') === false;
	return readdirSync('/proc/self/fd').filter(isKept).map(Number);
}
