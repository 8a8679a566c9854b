/**
 * A range whose key-values are answered in the order of keys, read in pages as range-reading.ts reads the others: from the cache what is there, the rest
 * from the store. Behind its limit the keys are only counted.
 */
import { assert } from '../base/assert.ts';
import { compareBytes, concatBytes, copyBytes } from '../base/bytes.ts';
import type { ReadView } from '../base/engine.ts';
import type { KeyCounts } from './key-counts.ts';
import { toKeyRange } from './key-range.ts';
import { cutList, frameKeyValues, type KeyValueList, keyAt, placeOf } from './key-value-list.ts';
import type { LatestRecord } from './latest-record.ts';
import type { LatestTree } from './latest-tree.ts';
import type { KnownStretch, ListCache } from './list-cache.ts';
import { type KeyValueBytes, type RangeOperation, SORT_ORDER, SORT_TARGET } from './operations.ts';
import { COST_BODY, COST_OLD, costOf, hasFilter, RangeReading, readBodyAt } from './range-reading.ts';
import { readStoreState } from './store-state.ts';
import { findVisible } from './visible.ts';

export interface ListTaker {
	/** One key-value. */
	take(kv: KeyValueBytes): void;
	/** Several, as a RangeResponse has them: field 2, one after the other. */
	takeFramed(framed: Uint8Array): void;
}

/** What is known of a store beside it. */
export type RangeMemory = Omit<ListPlaces, 'latest'>;

export interface ListPlaces {
	readonly latest: LatestTree;
	readonly counts: KeyCounts;
	readonly cache: ListCache;
}

/** What is in memory already costs little but the answer's way to the socket. */
const COST_KNOWN_KEYS_SHIFT = 4;
const COST_KNOWN_BYTES_SHIFT = 9;
/** Of a small key that is not. */
const COST_READ = 1 + COST_BODY;
/** Some changes are worth catching up with even for a short list. */
const PATIENCE_MIN = 150;
/** Of catching up in one page. Whoever makes the changes waits for that page. */
const CATCH_UP_COST_MAX = 240;

export interface StretchSizes {
	/** A stretch ends with so much. */
	readonly keys: number;
	readonly bytes: number;
	/** One of less than both is not worth being learned. */
	readonly keysMin: number;
	readonly bytesMin: number;
}

const USUAL: StretchSizes = { keys: 512, bytes: 2 ** 16, keysMin: 64, bytesMin: 2 ** 14 };

const ZERO = new Uint8Array(1);
const NOTHING_KNOWN: KnownStretch = { list: null, hi: null };

export function isList(operation: RangeOperation): boolean {
	const { rangeEnd, keysOnly, countOnly, sortTarget, sortOrder } = operation;
	const isInOrder = sortTarget === SORT_TARGET.key && sortOrder !== SORT_ORDER.descend;
	return rangeEnd.length > 0 && !keysOnly && !countOnly && isInOrder && !hasFilter(operation);
}

export class ListReading {
	/** What is read: all changes up to it. */
	readonly revision: number;
	readonly #operation: RangeOperation;
	readonly #places: ListPlaces;
	readonly #sizes: StretchSizes;
	readonly #hi: Uint8Array | null;
	readonly #limit: number;
	/** It goes on here; null: all is listed. */
	#next: Uint8Array | null;
	#found = 0;
	#cost = 0;
	/** Counts what is behind the limit. */
	#behind: RangeReading | null = null;

	/** Other sizes are for tests. */
	constructor(operation: RangeOperation, revision: number, places: ListPlaces, sizes = USUAL) {
		assert(isList(operation), 'this range has another order than that of its keys');
		const { lo, hi } = toKeyRange(operation.key, operation.rangeEnd);
		this.revision = revision;
		this.#operation = operation;
		this.#places = places;
		this.#sizes = sizes;
		this.#hi = hi;
		this.#limit = operation.limit > 0 ? operation.limit : Number.MAX_SAFE_INTEGER;
		this.#next = hi !== null && compareBytes(lo, hi) >= 0 ? null : lo;
	}

	/** Of live keys in the range, once all is read. */
	get count(): number {
		return this.#found + (this.#behind?.count ?? 0);
	}

	/** What all its pages have cost. */
	get cost(): number {
		return this.#cost + (this.#behind?.cost ?? 0);
	}

	/** The limit has cut off some. */
	get more(): boolean {
		return (this.#behind?.count ?? 0) > 0;
	}

	/** Reads on, for about so much cost. True: all is read. */
	step(view: ReadView, costMax: number, taker: ListTaker): boolean {
		const end = this.cost + costMax;
		while (this.#next !== null && this.#found < this.#limit && this.#cost < end) {
			if (!this.#catchUp(view, this.#next, end)) {
				return false;
			}
			this.#list(view, this.#next, end, taker);
		}
		if (this.#next === null) {
			return true;
		}
		if (this.#found < this.#limit || this.cost >= end) {
			return false;
		}
		this.#behind ??= this.#countFrom(this.#next);
		return this.#behind.step(view, end - this.cost, () => {});
	}

	/** Brings the cache nearer, if that is worth it. False: the page ends with that. */
	#catchUp(view: ReadView, next: Uint8Array, end: number): boolean {
		const { cache } = this.#places;
		if (cache.isReadyFor(this.revision)) {
			return true;
		}
		const spared = COST_READ * Math.min(this.#limit - this.#found, cache.keysIn(next, this.#hi));
		const patience = PATIENCE_MIN + Math.max(spared, this.#cost);
		const options = { revision: this.revision, costMax: Math.min(CATCH_UP_COST_MAX, end - this.#cost), patience };
		const cost = cache.approach(view, readStoreState(view), options);
		this.#cost += cost;
		return cost === 0 || (this.#cost < end && cache.isReadyFor(this.revision));
	}

	#list(view: ReadView, next: Uint8Array, end: number, taker: ListTaker): void {
		const { cache } = this.#places;
		const known = cache.isReadyFor(this.revision) ? cache.look(next, this.revision) : NOTHING_KNOWN;
		if (known.list === null) {
			this.#read(view, next, { hi: this.#nearest(known.hi), end, taker });
		} else {
			this.#takeKnown(next, known.list, known.hi, taker);
		}
	}

	#takeKnown(next: Uint8Array, list: KeyValueList, hi: Uint8Array | null, taker: ListTaker): void {
		const from = placeOf(list, next);
		const isLast = this.#hi !== null && hi !== null && compareBytes(hi, this.#hi) >= 0;
		const last = isLast && this.#hi !== null ? placeOf(list, this.#hi) : list.ends.length;
		const to = Math.min(last, from + this.#limit - this.#found);
		const framed = cutList(list, from, to);
		if (framed.length > 0) {
			taker.takeFramed(framed);
		}
		this.#found += to - from;
		this.#cost += 1 + ((to - from) >>> COST_KNOWN_KEYS_SHIFT) + (framed.length >>> COST_KNOWN_BYTES_SHIFT);
		if (to < last) {
			this.#next = copyBytes(keyAt(list, to));
		} else {
			this.#next = isLast ? null : hi;
		}
	}

	/** At most a stretch, which the cache may learn. */
	#read(
		view: ReadView,
		lo: Uint8Array,
		{ hi, end, taker }: { readonly hi: Uint8Array | null; readonly end: number; readonly taker: ListTaker },
	): void {
		const kvs: KeyValueBytes[] = [];
		const keysMax = Math.min(this.#sizes.keys, this.#limit - this.#found);
		let bytes = 0;
		let newest = 0;
		let last: Uint8Array | null = null;
		this.#places.latest.scan(view, { lo, hi, single: false }, (key, record) => {
			newest = Math.max(newest, record.main);
			const kv = this.#visit(view, record);
			if (kv !== null) {
				kvs.push(kv);
				bytes += kv.length;
			}
			last = kvs.length >= keysMax || bytes >= this.#sizes.bytes || this.#cost >= end ? copyBytes(key) : null;
			return last === null;
		});
		this.#found += kvs.length;
		const upTo = last === null ? hi : concatBytes([last, ZERO]);
		this.#next = last === null && this.#isEnd(hi) ? null : upTo;
		if (kvs.length < this.#sizes.keysMin && bytes < this.#sizes.bytesMin) {
			for (const kv of kvs) {
				taker.take(kv);
			}
			return;
		}
		const list = frameKeyValues(kvs);
		taker.takeFramed(list.framed);
		const learned = { lo, hi: upTo ?? concatBytes([keyAt(list, kvs.length - 1), ZERO]), list, since: Math.min(newest, this.revision) };
		this.#places.cache.learn(learned, this.revision);
	}

	/** null: the key was not there. */
	#visit(view: ReadView, record: LatestRecord): KeyValueBytes | null {
		const isOld = record.main > this.revision;
		const point = findVisible(view, record, this.revision);
		const kv = point === null ? null : readBodyAt(view, point.main, point.sub);
		this.#cost += (isOld ? COST_OLD : 1) + costOf(kv);
		return kv;
	}

	#countFrom(key: Uint8Array): RangeReading {
		return new RangeReading({ ...this.#operation, key, limit: 0, countOnly: true }, this.revision, this.#places.latest, this.#places.counts);
	}

	#nearest(hi: Uint8Array | null): Uint8Array | null {
		return hi === null || (this.#hi !== null && compareBytes(hi, this.#hi) > 0) ? this.#hi : hi;
	}

	#isEnd(hi: Uint8Array | null): boolean {
		return hi === this.#hi || (hi !== null && this.#hi !== null && compareBytes(hi, this.#hi) >= 0);
	}
}
