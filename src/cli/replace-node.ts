/**
 * Replaces a Node that is too new with the pinned one. Unlike a child process (reexec.ts), this keeps the process ID and the terminal, so it also suits
 * `quorate ctl`. This file must also run on old Node versions.
 */
import { fstatSync } from 'node:fs';
import { orNull } from '../base/reason.ts';
import { findPinnedNode, isNodeTooNew } from '../runtime/process/pinned-node.ts';

/** Node marks the inherited descriptors from 3 to 16 as close-on-exec, so no other program receives them. */
const CLOSED_ON_EXEC = Array.from({ length: 14 }, (_, i) => 3 + i);
const DESCRIPTOR_PATH = new RegExp(`/(?:dev|proc/self)/fd/(?:${CLOSED_ON_EXEC.join('|')})\\b`);

/** Returns only if the process was not replaced. Must be called before process.argv is rewritten, because `pgrep -f` matches the original. */
export function maybeReplaceNode(): void {
	if (!isNodeTooNew(process.versions.node) || wouldLoseInput()) {
		return;
	}
	const pinned = findPinnedNode();
	if (pinned.ok && pinned.path !== process.execPath) {
		process.execve?.(pinned.path, [pinned.path, ...process.execArgv, ...process.argv.slice(1)], process.env);
	}
}

/** Returns a path in the arguments or the environment that only this process can open, such as /dev/fd/3. */
export function findDescriptorPath(): string | null {
	return DESCRIPTOR_PATH.exec([...process.argv, ...Object.values(process.env)].join(' '))?.[0] ?? null;
}

/** The replacement would lose a process manager's IPC channel, an argument's invalid UTF-8, a named descriptor, or a lock taken by `flock`. */
function wouldLoseInput(): boolean {
	return (
		process.channel !== undefined ||
		process.argv.some((arg) => arg.includes('\ufffd')) ||
		findDescriptorPath() !== null ||
		CLOSED_ON_EXEC.map((descriptor) => orNull(() => fstatSync(descriptor))).some((stats) => stats?.isFile() || stats?.isDirectory())
	);
}
