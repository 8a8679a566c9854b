/**
 * Sorts the rows of a range that is not returned in key order. Rows are sorted in small batches (runs) during the scan, so that no single step takes
 * long. The runs are merged afterwards. Each run is truncated to the request's limit.
 */
import { assert } from '../../base/assert.ts';
import { compareBytes, EMPTY_BYTES } from '../../base/bytes.ts';
import { ByteList } from './byte-list.ts';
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
	head: Ranked;
	readonly rest: Iterator<Ranked, void>;
}

type Comparison = (a: Ranked, b: Ranked) => number;

const RUN_ROWS = 2_048;
/** Further runs are stored outside the heap, whose limit is below the memory budget for responses. */
const UNPACKED_RUNS_MAX = 8;
const NUMBERS_PER_ROW = 5;
/** An estimate of the memory that a row takes. */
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
		const row = run.head;
		const next = run.rest.next();
		if (next.done !== true) {
			run.head = next.value;
		} else {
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
		const head = rows.shift();
		if (head !== undefined) {
			this.#runs.push({ head, rest: this.#runs.length < UNPACKED_RUNS_MAX ? rows.values() : packRows(rows) });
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
		return this.#compare(a.head, b.head) < 0;
	}
}

function packRows(rows: readonly Ranked[]): Iterator<Ranked, void> {
	const numbers = new Float64Array(NUMBERS_PER_ROW * rows.length);
	const arrays = new ByteList();
	rows.forEach(({ main, sub, create, version, at, key, body }, i) => {
		numbers.set([main, sub, create, version, at], NUMBERS_PER_ROW * i);
		arrays.push(key);
		arrays.push(body ?? EMPTY_BYTES);
	});
	arrays.pack();
	return unpackRows(numbers, arrays[Symbol.iterator]());
}

function* unpackRows(numbers: Float64Array, arrays: Iterator<Uint8Array, void>): Generator<Ranked, void> {
	for (let lo = 0; lo < numbers.length; lo += NUMBERS_PER_ROW) {
		const [main = 0, sub = 0, create = 0, version = 0, at = 0] = numbers.subarray(lo, lo + NUMBERS_PER_ROW);
		const key = arrays.next().value as Uint8Array;
		const bytes = arrays.next().value as Uint8Array;
		const body = bytes.length === 0 ? null : bytes;
		yield { main, sub, create, version, key, body, at, value: body === null ? EMPTY_BYTES : decodeKeyValue(body).value };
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
