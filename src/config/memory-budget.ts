/**
 * Divides the member's memory among the buffers that clients can fill (docs/how-to/sizing.md). The shares are small, because data is copied on its
 * way and garbage is collected late. With much memory, the fixed limits of base/limits.ts apply instead.
 */

import { MEBIBYTE } from '../base/bytes.ts';
import {
	APPLY_BYTES_MAX,
	APPLY_INFLIGHT_BYTES_MAX,
	PROPOSED_BYTES_MAX,
	TAIL_BYTES_MAX,
	WATCH_UNACKED_BYTES_MAX,
	WORKER_BYTES_MAX,
} from '../base/limits.ts';
import { showBytes } from '../base/text/quantities.ts';

/** All values are in bytes. */
export interface MemoryBudget {
	/** Per API worker: input that waits for a time slice. */
	readonly unread: number;
	/** Per watch worker: events that clients have not received yet. */
	readonly events: number;
	/** Log entries that Raft caches, and entries on their way to the store. */
	readonly tail: number;
	readonly applying: number;
}

export interface Consumers {
	readonly apiWorkers: number;
	readonly watchWorkers: number;
	readonly maxRequestBytes: number;
}

/** No buffer is smaller than this, or than two requests of the maximum size. */
const BYTES_MIN = 4 * MEBIBYTE;
/** The code and heap of an idle member, and of a child process for a backup or an integrity scan. */
export const RESERVED_BYTES = 160 * MEBIBYTE;

/** Returns the sizes of the two pools that the API workers share (protocol/interfaces/memory-pool.ts). */
export function poolSizes(
	memoryBytes: number,
	{ maxRequestBytes, memoryBudget }: { readonly maxRequestBytes: number; readonly memoryBudget: number },
): Readonly<Record<'input' | 'output', number>> {
	const budget = memoryBudget > 0 ? memoryBudget : (memoryBytes - RESERVED_BYTES) / 3;
	const share = (fraction: number): number => Math.max(BYTES_MIN, 2 * maxRequestBytes, Math.floor(budget * fraction));
	return { input: share(1 / 4), output: share(3 / 4) };
}

export function budgetWarnings(values: Readonly<Record<'memory-budget' | 'max-request-bytes', number>>): readonly string[] {
	const budget = values['memory-budget'];
	const { input, output } = poolSizes(0, { maxRequestBytes: values['max-request-bytes'], memoryBudget: 1 });
	if (budget === 0 || budget >= input + output) {
		return [];
	}
	return [
		`--memory-budget: ${budget} bytes is below the minimum of ${showBytes(input + output)}, and is raised; a size can have a unit, as in 512MiB`,
	];
}

/** Returns the bytes that one API worker may have proposed. Only a value above the default lifts the limit on all workers together. */
export function proposedBytesMax({ laneBytesMax, apiWorkers }: { readonly laneBytesMax: number; readonly apiWorkers: number }): number {
	const share = Math.ceil((PROPOSED_BYTES_MAX / apiWorkers) * Math.max(1, laneBytesMax / WORKER_BYTES_MAX));
	return Math.min(laneBytesMax, share, PROPOSED_BYTES_MAX);
}

export function divideMemory(memoryBytes: number, { apiWorkers, watchWorkers, maxRequestBytes }: Consumers): MemoryBudget {
	const share = (divisor: number, bytesMax: number): number =>
		Math.min(bytesMax, Math.max(BYTES_MIN, 2 * maxRequestBytes, Math.floor((memoryBytes - RESERVED_BYTES) / divisor)));
	return {
		unread: share(32 * apiWorkers, Number.MAX_SAFE_INTEGER),
		events: share(32 * watchWorkers, WATCH_UNACKED_BYTES_MAX),
		tail: share(64, TAIL_BYTES_MAX),
		applying: Math.max(2 * APPLY_BYTES_MAX, share(32, APPLY_INFLIGHT_BYTES_MAX)),
	};
}
