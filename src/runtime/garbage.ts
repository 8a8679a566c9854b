/**
 * Bounds the garbage of one thread. V8 would let 64 MiB of discarded buffers pile up, which is too much for a small container. It takes effect only
 * with --expose-gc: in a member's child processes, and in a member with little memory (threads/heap-floor.ts).
 */
import { getHeapStatistics } from 'node:v8';

/** Node's flags for a child process, which counts against the member's memory limit. */
export const SMALL_HEAP: readonly string[] = ['--max-semi-space-size=1', '--expose-gc'];

const GARBAGE_BYTES_MAX = 12 * 2 ** 20;
/** A full collection takes tens of milliseconds, so it runs only if this much survives a collection of the young generation. */
const OLD_GARBAGE_BYTES_MAX = 8 * 2 ** 20;
const CHECK_MILLISECONDS = 20;
const MINOR = { type: 'minor' } as const;

/** The fewest bytes in the heap and in buffers that were seen since the last full collection. */
let lowest = Number.POSITIVE_INFINITY;

export function collectRegularly(): void {
	if (globalThis.gc !== undefined) {
		setInterval(collectIfDue, CHECK_MILLISECONDS).unref();
	}
}

/** Work that delays timers for long must call this function between its steps. */
export function collectIfDue(): void {
	if (globalThis.gc === undefined || growth() < GARBAGE_BYTES_MAX) {
		return;
	}
	// V8 frees buffers in the background, and waits for that only at the start of the next collection. A minor one therefore follows each.
	globalThis.gc(MINOR);
	globalThis.gc(MINOR);
	if (growth() >= OLD_GARBAGE_BYTES_MAX) {
		globalThis.gc();
		globalThis.gc(MINOR);
		lowest = usedBytes();
	}
}

function growth(): number {
	const bytes = usedBytes();
	lowest = Math.min(lowest, bytes);
	return bytes - lowest;
}

function usedBytes(): number {
	const { used_heap_size: heap, external_memory: buffers } = getHeapStatistics();
	return heap + buffers;
}
