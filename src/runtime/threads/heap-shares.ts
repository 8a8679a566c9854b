/**
 * Computes the heap limit of each actor thread. By default, V8 lets each thread use half of the available memory, and postpones garbage collection
 * while the heap is far below that limit. In a small container, the kernel could OOM-kill the process even though much of the heap is garbage.
 */

import { MEBIBYTE } from '../../base/bytes.ts';
import { RESERVED_BYTES } from '../../config/memory-budget.ts';
import type { Address } from '../../config/settings/roles.ts';
import type { Role } from '../../protocol/routes.ts';

/** The actors' fraction of the process's memory. The rest is for the main thread, offloaded jobs, buffers and the store's pages. */
const ACTORS_SHARE = 0.75;
/** Relative heap use by role. Watchers and requests can number in the hundreds of thousands, whereas log entries and pages are off-heap. */
const WEIGHTS: Readonly<Record<Role, number>> = { raft: 1, log: 1, peer: 1, store: 2, api: 3, watch: 4 };
/** An idle actor with its modules needs about 20 MiB. The process exits if a thread reaches its heap limit. */
const MEBIBYTES_MIN = 96;
/** V8's own limit for one thread. */
const MEBIBYTES_MAX = 4_096;
/** The fraction of the unreserved memory for the young generations of all threads. They fill up completely before each collection. */
const YOUNG_SHARE = 1 / 8;
const YOUNG_MEBIBYTES_MIN = 6;
/** Request objects are short-lived, so a larger young generation reduces the total garbage collection time. */
const YOUNG_MEBIBYTES_MAX = 32;
/** Young generation size per role, based on its allocation rate. V8 sizes each semispace at a third of this, rounded up to a power of two. */
const YOUNG_MEBIBYTES: Readonly<Record<Role, number>> = { raft: 3, log: 3, peer: 3, store: 6, api: 12, watch: 3 };

/** Returns the old generation size of each thread in MiB, in order. */
export function heapShares(threads: readonly (readonly Pick<Address, 'role'>[])[], memoryBytes: number): readonly number[] {
	const weights = threads.map((actors) => actors.reduce((total, { role }) => total + WEIGHTS[role], 0));
	const total = weights.reduce((sum, weight) => sum + weight, 0);
	const mebibytes = (memoryBytes / MEBIBYTE) * ACTORS_SHARE;
	return weights.map((weight) => Math.min(MEBIBYTES_MAX, Math.max(MEBIBYTES_MIN, Math.floor((mebibytes * weight) / total))));
}

/** Returns the young generation size in MiB for a thread with these actors. `threads` is the total number of threads. */
export function youngShare(actors: readonly Pick<Address, 'role'>[], threads: number, memoryBytes: number): number {
	const share = Math.floor((((memoryBytes - RESERVED_BYTES) / MEBIBYTE) * YOUNG_SHARE) / threads);
	const wanted = actors.reduce((total, { role }) => total + YOUNG_MEBIBYTES[role], 0);
	return Math.min(YOUNG_MEBIBYTES_MAX, wanted, Math.max(YOUNG_MEBIBYTES_MIN, share));
}
