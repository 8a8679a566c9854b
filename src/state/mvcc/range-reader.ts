/**
 * Reads one range in pages (steps of bounded cost), scanning the `latest` tree in key order. Each page uses its own read transaction, but all pages
 * read the same revision. Results are emitted immediately unless they must be sorted. Between pages, the caller must check isStillReadable.
 */
import { assert } from '../../base/assert.ts';
import { copyBytes, EMPTY_BYTES } from '../../base/bytes.ts';
import type { ReadView } from '../../base/engine.ts';
import { mustGetHistory, mustPeekHistory, peekBody, readBody } from './history.ts';
import type { CountTask, KeyCounts } from './key-counts.ts';
import { keyAfter, toKeyRange } from './key-range.ts';
import type { LatestRecord } from './latest-record.ts';
import type { LatestTree } from './latest-tree.ts';
import { type KeyValueBytes, type RangeOperation, SORT_ORDER, SORT_TARGET } from './operations.ts';
import { type Row, SortedRows } from './sorted-rows.ts';
import { readStoreState } from './store-state.ts';
import { decodeKeyValue, encodeKeyValue, type KeyValue } from './stored-key-value.ts';
import { findVisible } from './visible.ts';

/** The bytes are valid only during the call. */
export type TakeKeyValue = (kv: KeyValueBytes) => void;

/** Work is measured in cost units of about a microsecond each. Scanning a key costs 1. History lookups and value reads cost more. */
export const COST_OLD = 4;
export const COST_BODY = 2;
const COST_BYTES_SHIFT = 8;
/** A page takes a few milliseconds. */
export const PAGE_COST = 2_000;
/** The number of keys to count by scanning before switching to the count cache (key-counts.ts), which can be expensive to bring up to date. */
const COUNT_CACHE_THRESHOLD = 1_000;

const MISSING_REASON = 'it is the newest version of a key';

export class RangeReader {
	/** The revision being read. */
	readonly revision: number;
	readonly #operation: RangeOperation;
	readonly #latest: LatestTree;
	readonly #counts: KeyCounts | null;
	readonly #filtered: boolean;
	/** Rows beyond this number are only counted. */
	readonly #rowsMax: number;
	/** Null if the results are in key order. */
	readonly #sorted: SortedRows | null;
	/** Where the scan resumes, or null before the first page. */
	#next: Uint8Array | null = null;
	#scanned = false;
	/** The number of keys that were counted but not returned. When it reaches #cacheThreshold, the reader switches to the count cache. */
	#countedKeys = 0;
	#cacheThreshold: number;
	#finished = false;
	#count = 0;
	/** Number of matching rows, regardless of the limit. */
	#found = 0;
	#cost = 0;

	/** `counts` is the count cache of the store being read. If it is null, every key is scanned. */
	constructor(
		operation: RangeOperation,
		revision: number,
		latest: LatestTree,
		counts: KeyCounts | null = null,
		cacheThreshold = COUNT_CACHE_THRESHOLD,
	) {
		const { sortOrder, sortTarget, limit, countOnly } = operation;
		this.revision = revision;
		this.#operation = operation;
		this.#latest = latest;
		this.#counts = counts;
		this.#cacheThreshold = counts === null ? Number.MAX_SAFE_INTEGER : cacheThreshold;
		this.#filtered = hasFilter(operation);
		const inOrder = sortTarget === SORT_TARGET.key && sortOrder !== SORT_ORDER.descend;
		this.#sorted = inOrder ? null : new SortedRows(operation);
		// As in etcd, the limit ends the scan if no sort order is given, even if the results are then sorted by the sort target.
		const cut = limit > 0 && !this.#filtered && (inOrder || sortOrder === SORT_ORDER.none);
		this.#rowsMax = countOnly ? 0 : cut ? limit + 1 : Number.MAX_SAFE_INTEGER;
	}

	/** Number of live keys in the range. Valid once the read is complete. */
	get count(): number {
		return this.#count;
	}

	/** Total cost of all pages so far. */
	get cost(): number {
		return this.#cost;
	}

	/** The memory of the rows that wait to be sorted. */
	get heldBytes(): number {
		return this.#sorted?.bytes ?? 0;
	}

	/** True if the limit truncated the results. */
	get more(): boolean {
		return this.#operation.limit > 0 && this.#found > this.#operation.limit;
	}

	/** Reads the next page, at a cost of about `costMax`. Returns true when the read is complete. */
	step(view: ReadView, costMax: number, take: TakeKeyValue): boolean {
		assert(!this.#finished, 'step called on a finished range read');
		const end = this.#cost + costMax;
		if (!this.#scanned) {
			this.#scan(view, end, take);
		}
		if (this.#scanned) {
			this.#finished = this.#sorted === null || this.#emit(view, this.#sorted, end, take);
		}
		return this.#finished;
	}

	#scan(view: ReadView, end: number, take: TakeKeyValue): void {
		const range = toKeyRange(this.#operation.key, this.#operation.rangeEnd);
		if (!range.single && this.#counts?.isReadyFor(readStoreState(view), this.revision) === true) {
			this.#cacheThreshold = 1;
		}
		while (!this.#scanned && this.#cost < end) {
			const lo = this.#next ?? range.lo;
			if (this.#counts !== null && this.#countedKeys >= this.#cacheThreshold) {
				this.#countRemainder(view, this.#counts, { lo, hi: range.hi, costMax: end - this.#cost });
				continue;
			}
			let last: Uint8Array | null = null;
			this.#latest.scan(view, { ...range, lo }, (found, record) => {
				this.#countedKeys += this.#found >= this.#rowsMax ? 1 : 0;
				this.#cost += this.#visit(view, found, record, take);
				last = range.single || (this.#cost < end && this.#countedKeys < this.#cacheThreshold) ? null : copyBytes(found);
				return last === null;
			});
			this.#next = last === null ? null : keyAfter(last);
			this.#scanned = last === null;
		}
	}

	/** Counts the remainder of the range once enough rows have been found. */
	#countRemainder(view: ReadView, counts: KeyCounts, part: Pick<CountTask, 'lo' | 'hi' | 'costMax'>): void {
		const task = { ...part, revision: this.revision, latest: this.#latest, catchUpCostMax: this.#countedKeys };
		const counted = counts.count(view, readStoreState(view), task);
		if (counted === null) {
			this.#cacheThreshold = 2 * this.#countedKeys + 1;
			return;
		}
		this.#count += counted.keys;
		this.#cost += counted.cost;
		this.#next = counted.next;
		this.#scanned = counted.next === null;
	}

	/** Processes one scanned key and returns the cost. */
	#visit(view: ReadView, key: Uint8Array, record: LatestRecord, take: TakeKeyValue): number {
		if (record.main <= this.revision) {
			if (record.tombstone) {
				return 1;
			}
			this.#count++;
			const { main, sub, create, version } = record;
			return this.#found < this.#rowsMax && this.#passes(main, create)
				? 1 + this.#add(view, { main, sub, create, version, key: this.#keep(key), body: null }, take)
				: 1;
		}
		const visible = findVisible(view, record, this.revision);
		if (visible === null) {
			return COST_OLD;
		}
		this.#count++;
		if (this.#found >= this.#rowsMax) {
			return COST_OLD;
		}
		const { main, sub } = visible;
		const body = readBodyAt(view, main, sub);
		const { createRevision, version } = decodeKeyValue(body);
		return this.#passes(main, createRevision)
			? COST_OLD + COST_BODY + this.#add(view, { main, sub, create: createRevision, version, key: this.#keep(key), body }, take)
			: COST_OLD + COST_BODY;
	}

	/** Emits a matching row, or queues it for sorting. Returns the cost. */
	#add(view: ReadView, row: Row, take: TakeKeyValue): number {
		this.#found++;
		const { limit, sortTarget } = this.#operation;
		if (this.#sorted === null) {
			return limit > 0 && this.#found > limit ? 0 : this.#emitRow(view, row, take);
		}
		const body = sortTarget === SORT_TARGET.value ? (row.body ?? readBodyAt(view, row.main, row.sub)) : null;
		// Unless sorting by value, discard the body (the encoded key-value) and read it again later. Keeping all bodies could take too much memory.
		this.#sorted.add({ ...row, body });
		return 1 + costOf(body);
	}

	/** Emits sorted rows until the total cost reaches `end`. Returns true if no rows are left. */
	#emit(view: ReadView, sorted: SortedRows, end: number, take: TakeKeyValue): boolean {
		while (this.#cost < end) {
			const row = sorted.take();
			if (row === null) {
				return true;
			}
			this.#cost += 1 + this.#emitRow(view, row, take);
		}
		return false;
	}

	#emitRow(view: ReadView, row: Row, take: TakeKeyValue): number {
		if (this.#operation.keysOnly) {
			take(this.#encodeKeyOnly(row));
			return 1;
		}
		const body = row.body ?? peekBody(view, row.main, row.sub, mustPeekHistory(view, row.main, row.sub, MISSING_REASON));
		take(body);
		return costOf(body);
	}

	/** Encodes a keys-only result. As in etcd 3.7, the lease is omitted too, unless the range is sorted by value. */
	#encodeKeyOnly({ key, create, main, version, body }: Row): KeyValueBytes {
		const lease = this.#operation.sortTarget === SORT_TARGET.value && body !== null ? decodeKeyValue(body).lease : 0n;
		return encodeKeyValue({ key, createRevision: create, modRevision: main, version, value: EMPTY_BYTES, lease } satisfies KeyValue);
	}

	#passes(mod: number, create: number): boolean {
		const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = this.#operation;
		return (
			!this.#filtered ||
			((minModRevision === 0 || mod >= minModRevision) &&
				(maxModRevision === 0 || mod <= maxModRevision) &&
				(minCreateRevision === 0 || create >= minCreateRevision) &&
				(maxCreateRevision === 0 || create <= maxCreateRevision))
		);
	}

	#keep(key: Uint8Array): Uint8Array {
		return this.#operation.keysOnly ? copyBytes(key) : EMPTY_BYTES;
	}
}

/** True if the request has a revision filter, which requires scanning the whole range. */
export function hasFilter(operation: RangeOperation): boolean {
	return operation.minModRevision !== 0 || operation.maxModRevision !== 0 || operation.minCreateRevision !== 0 || operation.maxCreateRevision !== 0;
}

export function readBodyAt(view: ReadView, main: number, sub: number): KeyValueBytes {
	return readBody(view, main, sub, mustGetHistory(view, main, sub, MISSING_REASON));
}

/** The cost of looking up and returning a key-value. */
export function costOf(body: KeyValueBytes | null): number {
	return body === null ? 0 : COST_BODY + (body.length >>> COST_BYTES_SHIFT);
}
