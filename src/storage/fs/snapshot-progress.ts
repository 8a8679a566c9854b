/** Logs the progress of writing, transferring or installing a snapshot. A step that ends within the first interval logs nothing. */
import type { Logger } from '../../protocol/interfaces/logger.ts';

export type ReportProgress = (bytes: number, totalBytes: number) => void;

const INTERVAL_MILLISECONDS = 5_000;

/** Returns a function that may be called often, and that calls `report` at most once per interval. */
export function oncePerInterval<Args extends readonly unknown[]>(
	report: (...args: Args) => void,
	now: () => number,
	milliseconds = INTERVAL_MILLISECONDS,
): (...args: Args) => void {
	let reportedAt = now();
	return (...args) => {
		if (now() - reportedAt >= milliseconds) {
			reportedAt = now();
			report(...args);
		}
	};
}

export function logProgress(logger: Logger, message: string, index: number, now: () => number): ReportProgress {
	return oncePerInterval((bytes: number, totalBytes: number) => logger.log('info', message, { index, bytes, 'total-bytes': totalBytes }), now);
}
