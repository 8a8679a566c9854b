/**
 * Sorts the rows of a range that is not returned in key order. Rows are sorted in small batches (runs) during the scan, so that no single step takes
 * long. The runs are merged afterwards. Each run is truncated to the request's limit.
 */
import { assert } from '../../base/assert.ts';
import { compareBytes, EMPTY_BYTES } from '../../base/bytes.ts';
import { type KeyValueBytes, type RangeOperation, SORT_ORDER, SORT_TARGET } from './operations.ts';
import { decodeKeyValue } from './stored-key-value.ts';

/** A live key of the range. */
export interface Row {
	readonly main: number;
	readonly sub: number;
	readonly create: number;
	readonly version: number;
	/** Empty unless the request is keys-only. */
	readonly key: Uint8Array;
	/** The encoded key-value, or null if it has not been read yet. */
	readonly body: KeyValueBytes | null;
}

interface Ranked extends Row {
	/** Position in key order. Ties are broken by ascending key, even in a descending sort. */
	readonly at: number;
	/** Set only when sorting by value. */
	readonly value: Uint8Array;
}

interface Run {
	readonly rows: readonly Ranked[];
	next: number;
}

type Comparison = (a: Ranked, b: Ranked) => number;

const RUN_ROWS = 2_048;
/** An estimate of the heap that a row takes. */
const ROW_BYTES = 200;

export class SortedRows {
	/** The memory of the rows that were added and not cut by the limit. */
	bytes = 0;
	readonly #compare: Comparison;
	readonly #byValue: boolean;
	readonly #rowsMax: number;
	readonly #runs: Run[] = [];
	#gathered: Ranked[] = [];
	#added = 0;
	#taken = 0;
	/** A heap of the unfinished runs, ordered by their next row. Null while rows are still being added. */
	#heap: Run[] | null = null;

	constructor(operation: RangeOperation) {
		this.#compare = comparisonOf(operation);
		this.#byValue = operation.sortTarget === SORT_TARGET.value;
		this.#rowsMax = operation.limit > 0 ? operation.limit : Number.MAX_SAFE_INTEGER;
	}

	add(row: Row): void {
		assert(this.#heap === null, 'row added after merging started');
		assert(!this.#byValue || row.body !== null, 'row has no body, but the range is sorted by value');
		const value = this.#byValue && row.body !== null ? decodeKeyValue(row.body).value : EMPTY_BYTES;
		this.#gathered.push({ ...row, at: this.#added, value });
		this.#added++;
		this.bytes += bytesOf(row);
		if (this.#gathered.length === RUN_ROWS) {
			this.#seal();
		}
	}

	/** Returns the next row, or null if no rows are left or the limit is reached. No rows may be added after the first call. */
	take(): Row | null {
		this.#heap ??= this.#merge();
		const run = this.#heap[0];
		if (run === undefined || this.#taken === this.#rowsMax) {
			return null;
		}
		const row = run.rows[run.next] as Ranked;
		run.next++;
		if (run.next === run.rows.length) {
			const last = this.#heap.pop() as Run;
			if (last !== run) {
				this.#heap[0] = last;
			}
		}
		this.#siftDown(this.#heap, 0);
		this.#taken++;
		return row;
	}

	#seal(): void {
		const rows = this.#gathered.sort(this.#compare);
		this.#gathered = [];
		for (const row of rows.splice(this.#rowsMax)) {
			this.bytes -= bytesOf(row);
		}
		if (rows.length > 0) {
			this.#runs.push({ rows, next: 0 });
		}
	}

	#merge(): Run[] {
		this.#seal();
		const heap = this.#runs.splice(0);
		for (let at = Math.floor(heap.length / 2) - 1; at >= 0; at--) {
			this.#siftDown(heap, at);
		}
		return heap;
	}

	#siftDown(heap: Run[], from: number): void {
		let at = from;
		for (;;) {
			const left = 2 * at + 1;
			let first = at;
			for (const child of [left, left + 1]) {
				if (child < heap.length && this.#isBefore(heap[child] as Run, heap[first] as Run)) {
					first = child;
				}
			}
			if (first === at) {
				return;
			}
			[heap[at], heap[first]] = [heap[first] as Run, heap[at] as Run];
			at = first;
		}
	}

	#isBefore(a: Run, b: Run): boolean {
		return this.#compare(a.rows[a.next] as Ranked, b.rows[b.next] as Ranked) < 0;
	}
}

function bytesOf({ key, body }: Row): number {
	return ROW_BYTES + key.length + (body?.length ?? 0);
}

function comparisonOf({ sortOrder, sortTarget }: RangeOperation): Comparison {
	const compare = ascending(sortTarget);
	return sortOrder === SORT_ORDER.descend ? (a, b) => compare(b, a) || a.at - b.at : (a, b) => compare(a, b) || a.at - b.at;
}

function ascending(sortTarget: number): Comparison {
	switch (sortTarget) {
		case SORT_TARGET.key:
			return (a, b) => a.at - b.at;
		case SORT_TARGET.version:
			return (a, b) => a.version - b.version;
		case SORT_TARGET.create:
			return (a, b) => a.create - b.create;
		case SORT_TARGET.mod:
			return (a, b) => a.main - b.main;
		default:
			return (a, b) => compareBytes(a.value, b.value);
	}
}
