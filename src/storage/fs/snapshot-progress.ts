/** Logs the progress of writing, transferring or installing a snapshot. A step that ends within the first interval logs nothing. */
import type { Logger } from '../../protocol/interfaces/logger.ts';

export type ReportProgress = (bytes: number, totalBytes: number) => void;

const INTERVAL_MILLISECONDS = 5_000;

export function logProgress(logger: Logger, message: string, index: number, now: () => number): ReportProgress {
	let loggedAt = now();
	return (bytes, totalBytes) => {
		if (now() - loggedAt >= INTERVAL_MILLISECONDS) {
			loggedAt = now();
			logger.log('info', message, { index, bytes, 'total-bytes': totalBytes });
		}
	};
}
