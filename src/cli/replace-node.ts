/**
 * Replaces a Node that is too new with the pinned one. Unlike a child process (reexec.ts), this keeps the process ID and the terminal, so it also suits
 * `quorate ctl`. Only a plain start is replaced: a process that would lose anything stays on its Node. This file must also run on old Node versions.
 */
import { fstatSync, realpathSync } from 'node:fs';
import { orNull } from '../base/reason.ts';
import { findPinnedNode } from '../runtime/process/pinned-node.ts';
import { launcherPath } from './program-name.ts';

/** Node marks the inherited descriptors from 3 to 16 as close-on-exec, so no other program receives them. */
const CLOSED_ON_EXEC = Array.from({ length: 14 }, (_, i) => 3 + i);
const DESCRIPTOR_PATH = new RegExp(`/dev/fd/(?:${CLOSED_ON_EXEC.join('|')})\\b`);

/** Returns only if the process was not replaced, with the reason. Must be called before process.argv is rewritten, which `pgrep -f` would show. */
export function replaceNode(): string {
	const isEntryPoint = orNull(() => realpathSync(process.argv[1] ?? '')) === launcherPath();
	if (!isEntryPoint || process.channel !== undefined) {
		return 'another Node program has started it';
	}
	if (process.execArgv.length > 0 || process.permission !== undefined) {
		return 'this Node was started with options of its own';
	}
	if (process.argv.some((arg) => arg.includes('\ufffd'))) {
		return 'an argument is not valid UTF-8';
	}
	if (hasInheritedDescriptor()) {
		return 'the bundled Node cannot inherit its open files';
	}
	const pinned = findPinnedNode();
	if (!pinned.ok) {
		return pinned.problem;
	}
	if (pinned.path !== process.execPath) {
		process.execve?.(pinned.path, [pinned.path, ...process.argv.slice(1)], process.env);
	}
	return 'the process cannot switch to the bundled Node';
}

/** Finds, for example, the lock of `flock` or the pipe behind `--config-file /dev/fd/7`. */
function hasInheritedDescriptor(): boolean {
	const statsOf = (descriptor: number) => orNull(() => fstatSync(descriptor));
	const isInherited = (descriptor: number): boolean => {
		const stats = statsOf(descriptor);
		if (stats?.isFIFO() && process.platform === 'linux') {
			// Node holds both ends of its own pipes. Only on Linux do they have the same inode.
			return ![descriptor - 1, descriptor + 1].some((neighbor) => statsOf(neighbor)?.ino === stats.ino);
		}
		return stats !== null && (stats.isFile() || stats.isDirectory());
	};
	return CLOSED_ON_EXEC.some(isInherited) || DESCRIPTOR_PATH.test([...process.argv, ...Object.values(process.env)].join(' '));
}
