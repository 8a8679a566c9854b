/** Bounds the garbage of the backup process, which counts against the member's memory limit. V8 would let 64 MiB of discarded buffers pile up. */
import { getHeapStatistics } from 'node:v8';

const GARBAGE_BYTES_MAX = 16 * 2 ** 20;

/** The fewest bytes in buffers that were seen since the last collection. */
let lowest = Number.POSITIVE_INFINITY;

/** Does nothing unless Node runs with --expose-gc. */
export function collectIfDue(): void {
	const bytes = getHeapStatistics().external_memory;
	lowest = Math.min(lowest, bytes);
	if (bytes - lowest > GARBAGE_BYTES_MAX) {
		globalThis.gc?.();
		lowest = bytes;
	}
}
