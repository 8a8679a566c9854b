/**
 * Counts the keys and bytes under selected prefixes, for enforcing limits. ("Watched" means tracked here; it is unrelated to the Watch API.) The
 * counts are exact after every log entry and identical on every member. Prefixes can be arbitrary bytes and can be nested.
 *
 * The counts are stored in the same transaction as the changes, so they are available right after a restart and are included in snapshots:
 *
 *   meta: 'space'           -> the revision at which the counts are valid
 *   meta: 'space:' + prefix -> crc u32 | keys u48 | bytes u48
 *
 * Stored data may have changes after that revision. If the revision is stale at startup, all prefixes are recounted.
 * A prefix with many keys is counted in batches, and its row is written after the last batch. If the store is reopened earlier, counting starts over.
 */
import { assert } from '../../base/assert.ts';
import { compareBytes, concatBytes, copyBytes } from '../../base/bytes.ts';
import type { ReadView, WriteView } from '../../base/engine.ts';
import { CRC_BYTES, damagedRecord, getRecord, isIntact, putContent, putRecord } from '../../base/store-record.ts';
import { TREE } from '../../base/store-trees.ts';
import { readUint48, uint48Bytes, writeUint48 } from '../../base/uint48.ts';
import { type KeyObserver, liveBytes } from '../mvcc/key-observer.ts';
import { endOfPrefix, keyAfter } from '../mvcc/key-range.ts';
import { LATEST, type LatestTree } from '../mvcc/latest-tree.ts';
import { readStoreState } from '../mvcc/store-state.ts';
import { HASH_SEED, hashOf, hashStep, type Prefixed, PrefixTable } from './prefix-table.ts';

/** Counts only the current version of each key, and excludes deleted keys. */
export interface LiveCounts {
	readonly keys: number;
	/** Total size of keys and values. */
	readonly bytes: number;
}

interface Watched extends Prefixed {
	keys: number;
	bytes: number;
	/** The key at which counting resumes, or null once it is complete. */
	next: Uint8Array | null;
	isSaved: boolean;
}

/** The number of records that are counted as soon as a prefix is added. Most prefixes have fewer. */
const FIRST_RECORDS = 2_000;

const WATCHED_PREFIX_BYTES_MAX = 1_024;

const MARK = new TextEncoder().encode('space');
const ROW = new TextEncoder().encode('space:');
const ROW_END = new TextEncoder().encode('space;');
const MARK_BYTES = 10;
const ROW_BYTES = 16;

export class WatchedPrefixes implements KeyObserver {
	readonly #latest: LatestTree;
	readonly #firstRecords: number;
	readonly #table = new PrefixTable<Watched>();
	#all: readonly Watched[] = [];
	/** The distinct prefix lengths, ascending. */
	#lengths: readonly number[] = [];
	#marked = 0;

	/** Tests pass smaller limits. */
	constructor(latest: LatestTree = LATEST, firstRecords = FIRST_RECORDS) {
		this.#latest = latest;
		this.#firstRecords = firstRecords;
	}

	/** True while there are keys left to count. */
	get hasWork(): boolean {
		return this.#all.some(({ next }) => next !== null);
	}

	/** Loads the counts. Must be called after the store has been opened or replaced. */
	reopen(view: ReadView): void {
		const all: Watched[] = [];
		view.scan(TREE.meta, ROW, ROW_END, (key, row) => {
			const prefix = copyBytes(key.subarray(ROW.length));
			all.push({ prefix, hash: hashOf(prefix), ...decodeRow(key, row), next: null, isSaved: true });
			return true;
		});
		this.#setPrefixes(all);
		this.#marked = readMark(view);
		if (all.length > 0 && this.#marked !== readStoreState(view).revision) {
			for (const watched of all) {
				Object.assign(watched, { keys: 0, bytes: 0, next: watched.prefix, isSaved: false });
				this.#count(view, watched, this.#firstRecords);
			}
		}
	}

	/** Includes the changes of the current transaction. Returns null if the prefix is not tracked or not yet fully counted. */
	of(prefix: Uint8Array): LiveCounts | null {
		const found = this.#find(prefix);
		return found === null || found.next !== null ? null : { keys: found.keys, bytes: found.bytes };
	}

	/** True if keys under the prefix have changed since `save`, and the counts exceed `bounds` now or did so then. */
	hasChangedAbove(view: ReadView, prefix: Uint8Array, bounds: LiveCounts): boolean {
		const found = this.#find(prefix);
		return found !== null && !found.isSaved && (exceeds(found, bounds) || exceeds(readWatched(view, prefix) ?? found, bounds));
	}

	/** Starts tracking the prefix. */
	watch(view: ReadView, prefix: Uint8Array): void {
		assert(prefix.length <= WATCHED_PREFIX_BYTES_MAX, () => `tracked prefix of ${prefix.length} bytes is too long`);
		if (this.#find(prefix) === null) {
			const own = copyBytes(prefix);
			const watched: Watched = { prefix: own, hash: hashOf(own), keys: 0, bytes: 0, next: own, isSaved: false };
			this.#setPrefixes([...this.#all, watched]);
			this.#count(view, watched, this.#firstRecords);
		}
	}

	/** Continues an unfinished count by up to `records` keys. Each key takes about 2 microseconds, during which no commands are applied. */
	count(view: ReadView, records: number): void {
		const watched = this.#all.find(({ next }) => next !== null);
		if (watched !== undefined) {
			this.#count(view, watched, records);
		}
	}

	forget(view: WriteView, prefix: Uint8Array): void {
		const found = this.#find(prefix);
		if (found !== null) {
			this.#setPrefixes(this.#all.filter((each) => each !== found));
			view.remove(TREE.meta, rowKey(prefix));
		}
	}

	changed(key: Uint8Array, keys: -1 | 0 | 1, bytes: number): void {
		let hash = HASH_SEED;
		let at = 0;
		for (const length of this.#lengths) {
			if (length > key.length) {
				return;
			}
			for (; at < length; at++) {
				hash = hashStep(hash, key[at] as number);
			}
			const found = this.#table.find(key, length, hash);
			// Ignore a change to a key that the scan has not reached yet. The scan will see the result of the change.
			if (found !== null && (found.next === null || compareBytes(key, found.next) < 0)) {
				found.keys += keys;
				found.bytes += bytes;
				found.isSaved = false;
			}
		}
	}

	/** Must be called at the end of every transaction that may have changed keys. */
	save(view: WriteView, revision: number): void {
		if (this.#all.length === 0) {
			return;
		}
		for (const watched of this.#all) {
			if (!watched.isSaved) {
				if (watched.next === null) {
					putRecord(view, TREE.meta, rowKey(watched.prefix), encodeRow(watched));
				} else {
					view.remove(TREE.meta, rowKey(watched.prefix));
				}
				watched.isSaved = true;
			}
		}
		if (this.#marked !== revision) {
			putContent(view, TREE.meta, MARK, uint48Bytes(revision));
			this.#marked = revision;
		}
	}

	#count(view: ReadView, watched: Watched, records: number): void {
		let left = records;
		let next: Uint8Array | null = null;
		const range = { lo: watched.next ?? watched.prefix, hi: endOfPrefix(watched.prefix), single: false };
		this.#latest.scan(view, range, (key, record) => {
			watched.keys += record.tombstone ? 0 : 1;
			watched.bytes += record.tombstone ? 0 : liveBytes(view, key, record);
			left -= 1;
			next = left <= 0 ? keyAfter(key) : null;
			return left > 0;
		});
		watched.next = next;
		watched.isSaved = false;
	}

	#find(prefix: Uint8Array): Watched | null {
		return this.#table.find(prefix, prefix.length, hashOf(prefix));
	}

	#setPrefixes(all: readonly Watched[]): void {
		this.#all = all;
		this.#table.replace(all);
		this.#lengths = [...new Set(all.map(({ prefix }) => prefix.length))].sort((a, b) => a - b);
	}
}

/** Reads the stored counts, which exclude uncommitted changes. Returns null if the prefix is not tracked or not yet fully counted. */
export function readWatched(view: ReadView, prefix: Uint8Array): LiveCounts | null {
	const key = rowKey(prefix);
	const row = view.get(TREE.meta, key);
	return row === null ? null : decodeRow(key, row);
}

export function exceeds(counts: LiveCounts, bounds: LiveCounts): boolean {
	return counts.keys > bounds.keys || counts.bytes > bounds.bytes;
}

function rowKey(prefix: Uint8Array): Uint8Array {
	return concatBytes([ROW, prefix]);
}

function encodeRow({ keys, bytes }: Watched): Uint8Array {
	const row = new Uint8Array(ROW_BYTES);
	writeUint48(row, 4, keys);
	writeUint48(row, 10, bytes);
	return row;
}

function decodeRow(key: Uint8Array, row: Uint8Array): LiveCounts {
	if (row.length !== ROW_BYTES || !isIntact(key, row)) {
		throw damagedRecord('meta', key);
	}
	return { keys: readUint48(row, 4), bytes: readUint48(row, 10) };
}

/** Returns 0 if no revision is stored. */
function readMark(view: ReadView): number {
	const mark = getRecord(view, TREE.meta, MARK);
	if (mark !== null && mark.length !== MARK_BYTES) {
		throw damagedRecord('meta', MARK);
	}
	return mark === null ? 0 : readUint48(mark, CRC_BYTES);
}
