/**
 * Reports the member's state to systemd (sd_notify), for units of Type=notify like etcd's: ready, stopping, and timeout extensions while the data is
 * being checked. If a launcher (a parent process) spawned the member, the notifications go to the launcher.
 */

import type { Logger } from '../../protocol/interfaces/logger.ts';
import type { LauncherPipe } from '../../runtime/process/launcher-pipe.ts';
import { openNotifySocket, type SendNotice } from './notify-socket.ts';

export const NOTIFY_SOCKET = 'NOTIFY_SOCKET';
/** The variable in which systemd passes the PID of the process that it started. */
const MAIN_PROCESS = 'SYSTEMD_EXEC_PID';
const EXTEND_EVERY_MILLISECONDS = 15_000;
/** Extends the timeout by 60 s, which is well above the interval between extensions. */
const EXTENSION = 'EXTEND_TIMEOUT_USEC=60000000';

export interface ServiceNotice {
	/** Extends systemd's start timeout for as long as checking and opening the data takes. */
	opening(): void;
	/** Stops extending the timeout. From here on, the unit's start timeout limits how long the member may wait for its peers. */
	opened(): void;
	ready(): void;
	stopping(): void;
}

const NO_NOTICE: ServiceNotice = { opening: () => {}, opened: () => {}, ready: () => {}, stopping: () => {} };

export interface NoticePorts {
	readonly environment: NodeJS.ProcessEnv;
	readonly launcher: LauncherPipe | null;
	readonly logger: Logger;
}

export async function openServiceNotice({ environment, launcher, logger }: NoticePorts): Promise<ServiceNotice> {
	const path = environment[NOTIFY_SOCKET] ?? '';
	if (path === '') {
		return NO_NOTICE;
	}
	warnIfNotMainProcess(environment, launcher === null ? process.pid : process.ppid, logger);
	const send: SendNotice = launcher === null ? await openNotifySocket(path) : async (state) => launcher.send(state);
	let last = Promise.resolve();
	const notify = (state: string): void => {
		last = last.then(async () => {
			const problem = await send(state);
			if (problem !== null) {
				logger.log('warn', 'failed to notify systemd: with Type=notify, startup may time out (use Type=exec instead)', {
					state,
					problem,
				});
			}
		});
	};
	let timer: NodeJS.Timeout | undefined;
	return {
		opening: () => {
			timer = setInterval(() => notify(EXTENSION), EXTEND_EVERY_MILLISECONDS).unref();
		},
		opened: () => clearInterval(timer),
		ready: () => {
			clearInterval(timer);
			notify('READY=1');
		},
		stopping: () => {
			clearInterval(timer);
			notify('STOPPING=1');
		},
	};
}

/** Without NotifyAccess= in the unit, systemd accepts notifications only from the process that it started. */
function warnIfNotMainProcess(environment: NodeJS.ProcessEnv, sender: number, logger: Logger): void {
	const main = environment[MAIN_PROCESS];
	if (main !== undefined && main !== String(sender)) {
		logger.log(
			'warn',
			'this is not the main process of the systemd unit, so its notifications may be ignored: set NotifyAccess=all, or run quorate directly in ExecStart',
			{
				'main-pid': Number(main),
				pid: sender,
			},
		);
	}
}
