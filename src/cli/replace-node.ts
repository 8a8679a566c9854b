/**
 * Replaces a Node that is too new with the pinned one. Unlike a child process (reexec.ts), this keeps the process ID and the terminal, so it also suits
 * `quorate ctl`. This file must also run on old Node versions.
 */
import { findPinnedNode, isNodeTooNew } from '../runtime/process/pinned-node.ts';
import { launcherScript } from './program-name.ts';

/** Matches an argument that would not survive: Node has replaced its invalid UTF-8, or closes the inherited descriptor that it names. */
const FRAGILE = /\ufffd|\/(?:dev|proc\/self)\/fd\//;

/** Returns only if the process was not replaced. */
export function maybeReplaceNode(): void {
	const args = process.argv.slice(2);
	// The IPC channel of a process manager would be closed too.
	if (!isNodeTooNew(process.versions.node) || process.channel !== undefined || args.some((arg) => FRAGILE.test(arg))) {
		return;
	}
	const pinned = findPinnedNode();
	if (pinned.ok && pinned.path !== process.execPath) {
		process.execve?.(pinned.path, [pinned.path, ...process.execArgv, launcherScript(), ...args], process.env);
	}
}
