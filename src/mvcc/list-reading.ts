/** What a lane keeps in memory for ranges. */
import type { KeyCounts } from './key-counts.ts';
import type { ListCache } from './list-cache.ts';

export interface RangeMemory {
	readonly counts: KeyCounts;
	readonly cache: ListCache;
}
