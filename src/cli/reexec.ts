/**
 * Runs the daemon as a child process. This process forwards signals to the child, and exits with the child's exit code or signal. It also relays the
 * child's systemd notifications, because systemd accepts them only from the unit's main process.
 */
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { setTimeout as pause } from 'node:timers/promises';
import { endProcess, writeLine } from '../daemon/fatal-exit.ts';
import { openNotifySocket } from '../daemon/systemd/notify-socket.ts';
import { exitWith } from '../runtime/process/exit.ts';
import { isOnTerminal } from '../runtime/process/ignored-signals.ts';
import { LAUNCHER_FD } from '../runtime/process/launcher-pipe.ts';
import { startChild } from './child.ts';

const FORWARDED = ['SIGINT', 'SIGTERM', 'SIGUSR2'] as const;
/** The time allowed for relaying the child's last notifications after it has exited. */
const DRAIN_MILLISECONDS = 1_000;

export function reexec(options: { readonly node: string; readonly script: string; readonly argv: readonly string[] }): void {
	const child = startChild({ ...options, output: 'inherit' });
	const forward = (signal: NodeJS.Signals): void => {
		child.kill(signal);
	};
	for (const signal of FORWARDED) {
		process.on(signal, forward);
	}
	if (isOnTerminal()) {
		process.on('SIGHUP', forward);
	}
	const notifyPath = process.env['NOTIFY_SOCKET'] ?? '';
	const notifications = child.stdio[LAUNCHER_FD];
	const relayed = notifyPath !== '' && notifications instanceof Readable ? relay(notifications, notifyPath) : Promise.resolve();
	child.on('error', (error) => endProcess('bad_config', `cannot start ${options.node}: ${error.message}`));
	const end = (code: number | null, signal: NodeJS.Signals | null): void => {
		if (signal === null) {
			exitWith(code ?? 0);
		}
		process.removeAllListeners(signal);
		process.kill(process.pid, signal);
	};
	child.on('exit', (code, signal) => {
		const exitLikeChild = (): void => end(code, signal);
		void Promise.race([relayed, pause(DRAIN_MILLISECONDS)]).then(exitLikeChild, exitLikeChild);
	});
}

async function relay(notifications: Readable, notifyPath: string): Promise<void> {
	const send = await openNotifySocket(notifyPath);
	for await (const state of createInterface({ input: notifications })) {
		const problem = await send(state);
		if (problem !== null) {
			writeLine(`quorate: failed to send ${state} to systemd: ${problem}`);
		}
	}
}
