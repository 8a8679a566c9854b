/**
 * Tracks a store's space usage and write rate by folder (key prefix; see folders.ts), in memory only. After the store is opened, all keys are counted
 * in pages (batches) while the store is idle. From then on, each change updates the counts.
 */
import { compareBytes, EMPTY_BYTES } from '../../base/bytes.ts';
import type { ReadView } from '../../base/engine.ts';
import { type KeyObserver, liveBytes } from '../mvcc/key-observer.ts';
import { keyAfter } from '../mvcc/key-range.ts';
import { UNKNOWN_BYTES } from '../mvcc/latest-record.ts';
import { LATEST, type LatestTree } from '../mvcc/latest-tree.ts';
import { Folders } from './folders.ts';

export interface SpaceMapOptions {
	readonly latest?: LatestTree;
	/** Small folders are merged into their parents when the number of folders exceeds this limit. */
	readonly foldersMax?: number;
	/** Records per page. */
	readonly pageRecords?: number;
}

/** Minimum time between recounts. A folder that was merged into its parent is tracked separately again only after a recount. */
const RECOUNT_SECONDS = 600;
/** A recount starts if the folders with merged subfolders have grown by more than this fraction of the total size since the last count. */
const RECOUNT_FRACTION = 0.05;
const PAGE_RECORDS = 2_000;
/** A record whose value size must be read from history counts as this many records toward the page limit. */
const UNKNOWN_COST = 3;

/** `next` is the key at which counting resumes, or null once it is complete. */
interface Count {
	readonly folders: Folders;
	next: Uint8Array | null;
}

export class SpaceMap implements KeyObserver {
	readonly #latest: LatestTree;
	readonly #foldersMax: number | undefined;
	readonly #pageRecords: number;
	#current: Count;
	/** A recount in progress. It replaces #current once it is complete. */
	#recount: Count | null = null;
	#secondsSince = 0;
	#joinedBefore = 0;

	constructor({ latest = LATEST, foldersMax, pageRecords = PAGE_RECORDS }: SpaceMapOptions = {}) {
		this.#latest = latest;
		this.#foldersMax = foldersMax;
		this.#pageRecords = pageRecords;
		this.#current = this.#newCount();
	}

	get folders(): Folders {
		return this.#current.folders;
	}

	/** True once the initial count has covered all keys. */
	get isComplete(): boolean {
		return this.#current.next === null;
	}

	/** True while there are keys left to count. */
	get hasWork(): boolean {
		return !this.isComplete || this.#recount !== null;
	}

	/** Restarts the count. Must be called after the store has been replaced. */
	begin(): void {
		this.#current = this.#newCount();
		this.#recount = null;
	}

	changed(key: Uint8Array, keys: -1 | 0 | 1, bytes: number): void {
		noteChange(this.#current, key, keys, bytes);
		if (this.#recount !== null) {
			noteChange(this.#recount, key, keys, bytes);
		}
	}

	/** Counts the next page. */
	count(view: ReadView): void {
		const count = this.#recount ?? this.#current;
		let left = this.#pageRecords;
		let next: Uint8Array | null = null;
		this.#latest.scan(view, { lo: count.next ?? EMPTY_BYTES, hi: null, single: false }, (key, record) => {
			if (!record.tombstone) {
				count.folders.fill(key, liveBytes(view, key, record));
			}
			left -= !record.tombstone && record.valueBytes === UNKNOWN_BYTES ? UNKNOWN_COST : 1;
			next = left <= 0 ? keyAfter(key) : null;
			return left > 0;
		});
		count.next = next;
		if (count.next === null) {
			count.folders.finishFill();
			this.#current = count;
			this.#recount = null;
			this.#secondsSince = 0;
			this.#joinedBefore = joinedBytes(count.folders);
		}
	}

	tick(): void {
		this.#current.folders.tick();
		this.#recount?.folders.tick();
		this.#secondsSince += 1;
		if (this.#secondsSince >= RECOUNT_SECONDS && !this.hasWork) {
			this.#secondsSince = 0;
			const grown = joinedBytes(this.folders) - this.#joinedBefore;
			this.#recount = grown > RECOUNT_FRACTION * this.folders.bytes ? this.#newCount() : null;
		}
	}

	#newCount(): Count {
		return { folders: new Folders(this.#foldersMax), next: EMPTY_BYTES };
	}
}

/** Ignores a change to a key that the scan has not reached yet. The scan will see the result of the change. */
function noteChange({ folders, next }: Count, key: Uint8Array, keys: number, bytes: number): void {
	if (next === null || compareBytes(key, next) < 0) {
		folders.changed(key, keys, bytes);
	}
}

function joinedBytes(folders: Folders): number {
	return folders.all.reduce((sum, { isJoined, bytes }) => sum + (isJoined ? bytes : 0), 0);
}
