/** Decides whether the log actor waits for an fsync itself, or leaves it to a background thread. It performs no I/O. */
import type { Append } from '../../protocol/messages.ts';

/** From this many entries, or payload bytes, the trip to another thread and back is small beside the cost of the write. */
export interface BackgroundFsync {
	readonly flushOffAtEntries: number;
	readonly flushOffAtBytes: number;
}

/**
 * thresholds: null on a thread of the log's own, which has nothing better to do than to wait. A shared thread must stay free during
 * a large write, and on a leader, whose followers' acknowledgements arrive meanwhile. Otherwise two more wake-ups would only add latency.
 */
export function isFsyncInBackground(appends: readonly Append[], thresholds: BackgroundFsync | null): boolean {
	if (thresholds === null) {
		return false;
	}
	let entries = 0;
	let bytes = 0;
	for (const { payloads, isSent } of appends) {
		for (const payload of payloads) {
			entries += 1;
			bytes += payload.length;
			if (isSent || entries >= thresholds.flushOffAtEntries || bytes >= thresholds.flushOffAtBytes) {
				return true;
			}
		}
	}
	return false;
}
