/** The parameters passed to the log archive thread at startup. */
import type { MessagePort } from 'node:worker_threads';
import type { BackupTargetSettings } from '../../../config/settings/backups.ts';
import type { LogSettings } from '../../../config/settings/log.ts';
import type { LogLevel } from '../../../protocol/interfaces/logger.ts';
import type { LogArchiveOptions } from './log-archive.ts';

export interface ArchiveTask extends LogArchiveOptions {
	readonly targetSettings: BackupTargetSettings;
	/** Interval between uploads. */
	readonly beatMilliseconds: number;
	readonly logLevel: LogLevel;
	readonly logging: LogSettings;
	/** The thread stops when it receives a message here. */
	readonly port: MessagePort;
}
