/**
 * The pipe between the daemon and its launcher, the parent process that spawned it (cli/child.ts, or quorate/testing). The daemon exits when the pipe closes.
 * The kernel closes it whenever the launcher exits, so even a kill -9 leaves no orphan. The pipe carries only the daemon's systemd notifications, one
 * per line.
 */
import { Socket } from 'node:net';
import { assert } from '../../base/assert.ts';

/** The environment variable that passes the pipe's file descriptor to the child. The child removes it before reading its options. */
export const LAUNCHER_VARIABLE = 'QUORATE_LAUNCHER_FD';
/** The launcher always uses the first descriptor after the standard ones. */
export const LAUNCHER_FD = 3;

export interface LauncherPipe {
	/** Resolves with null once the line is written, or with the reason for a failure. */
	send(line: string): Promise<string | null>;
}

/** Calls `onGone` when the launcher exits. Does not keep the process alive. Returns null if there is no launcher. */
export function watchLauncher(environment: NodeJS.ProcessEnv, onGone: () => void): LauncherPipe | null {
	const text = environment[LAUNCHER_VARIABLE];
	if (text === undefined) {
		return null;
	}
	assert(text === String(LAUNCHER_FD), () => `${LAUNCHER_VARIABLE} is reserved for the launcher and must be ${LAUNCHER_FD}, got ${text}`);
	delete environment[LAUNCHER_VARIABLE];
	const pipe = new Socket({ fd: LAUNCHER_FD, readable: true, writable: true });
	let isGone = false;
	for (const event of ['end', 'error', 'close']) {
		pipe.on(event, () => {
			if (!isGone) {
				isGone = true;
				onGone();
			}
		});
	}
	pipe.resume();
	pipe.unref();
	return {
		send: (line) => new Promise((resolve) => pipe.write(`${line}\n`, (error) => resolve(error?.message ?? null))),
	};
}
