/** Read and write views of one LMDB environment, which map the engine interface to lmdb-js calls. lmdb/engine.ts manages transactions. */

import type { Database, Transaction } from 'lmdb';
import { assert } from '../../base/assert.ts';
import { ByteArena } from '../../base/byte-arena.ts';
import { compareBytes, EMPTY_BYTES } from '../../base/bytes.ts';
import { ENGINE_KEY_BYTES_MAX, type ReadView, type Tree, type Visit, type WriteView } from '../../base/engine.ts';

export type LmdbTree = Database<Uint8Array, Uint8Array>;

/** The page size of every environment. The store's checkpoints and the estimates below depend on it. */
export const PAGE_BYTES = 4096;

/** A leaf holds at least two records, so a larger record gets its own overflow pages. */
const LEAF_RECORD_BYTES_MAX = PAGE_BYTES / 2 - 64;
const RECORD_OVERHEAD_BYTES = 10;
/** Records of at least this size count toward `largeBytes`. Their overflow pages make up most of what a commit writes. */
const LARGE_BYTES_MIN = 64 * 2 ** 10;
/** Estimated bytes dirtied per removal. It is less than a page, because compaction usually removes many records from the same leaf. */
const REMOVAL_BYTES = PAGE_BYTES / 2;
/** Fixed cost of a commit: branch pages, free list and meta page. Measured with 10,000 keys, one put writes these 11 pages plus its leaf. */
const COMMIT_BYTES = 11 * PAGE_BYTES;

interface RangeQuery {
	start?: Uint8Array;
	end?: Uint8Array;
	reverse?: boolean;
	exclusiveStart?: boolean;
	inclusiveEnd?: boolean;
	transaction?: Transaction;
}

/** The typings of lmdb-js omit the `options` parameter. */
interface FastReads {
	/** The result is valid until the next read. Its `length` is an overridden property, not the length of the underlying array. */
	getBinaryFast(key: Uint8Array, options?: { readonly transaction: Transaction }): Uint8Array | undefined;
}

const ARENA_BLOCK_BYTES = 2 ** 16;
const arena = new ByteArena(ARENA_BLOCK_BYTES);
const KEPT_VIEW_BYTES_MAX = 1_024;

/** Caches views of lmdb-js's read buffer by length, because creating a view takes longer than copying a small record. */
class ViewCache {
	#source: Uint8Array = EMPTY_BYTES;
	#lo = 0;
	#byLength: (Uint8Array | undefined)[] = [];

	of(source: Uint8Array, lo: number, length: number): Uint8Array {
		if (length > KEPT_VIEW_BYTES_MAX) {
			return new Uint8Array(source.buffer, source.byteOffset + lo, length);
		}
		if (source !== this.#source || lo !== this.#lo) {
			this.#source = source;
			this.#lo = lo;
			this.#byLength = new Array(KEPT_VIEW_BYTES_MAX + 1);
		}
		this.#byLength[length] ??= new Uint8Array(source.buffer, source.byteOffset + lo, length);
		return this.#byLength[length];
	}
}

const keyViews = new ViewCache();
const valueViews = new ViewCache();

const LEAST_KEY = Uint8Array.of(0);
const KEY_BYTES_INITIAL = 64;
const VALUE_BYTES_INITIAL = 4_096;

/** A growable buffer that holds a copy of the most recent input. Each copy overwrites the previous one. */
class ReusableBuffer {
	#buffer: Uint8Array;
	#last: Uint8Array;

	constructor(initialBytes: number) {
		this.#buffer = new Uint8Array(initialBytes);
		this.#last = this.#buffer;
	}

	get last(): Uint8Array {
		return this.#last;
	}

	get capacity(): number {
		return this.#buffer.length;
	}

	copy(source: Uint8Array): Uint8Array {
		const { length } = source;
		if (length > this.#buffer.length) {
			this.#buffer = new Uint8Array(2 * length);
		}
		if (length !== this.#last.length) {
			this.#last = this.#buffer.subarray(0, length);
		}
		this.#last.set(source);
		return this.#last;
	}
}

/** Buffers that are reused for all records of one scan. */
class ScanBuffers {
	readonly key = new ReusableBuffer(KEY_BYTES_INITIAL);
	readonly value = new ReusableBuffer(VALUE_BYTES_INITIAL);
}

/** Allocating the buffers takes longer than a short scan. There are at most as many spare ones as scans have been nested. */
const spareBuffers: ScanBuffers[] = [];

/** Codecs for every tree. lmdb-js's own binary encoding allocates two buffers per scanned record, which takes longer than finding the record. */
export const RECORD_CODECS = {
	keyEncoder: {
		writeKey: (key: Uint8Array, target: Uint8Array, at: number): number => {
			target.set(key, at);
			return at + key.length;
		},
		readKey: (source: Uint8Array, lo: number, hi: number): Uint8Array => (skimming?.key ?? arena).copy(keyViews.of(source, lo, hi - lo)),
	},
	encoder: {
		encode: (value: Uint8Array): Uint8Array => value,
		decode: (value: Uint8Array): Uint8Array => (skimming?.value ?? arena).copy(valueViews.of(value, 0, value.length)),
	},
} as const;

/** The buffers of the current skim(), a scan that reuses memory. Null while the visitor runs, because the visitor can start nested scans. */
let skimming: ScanBuffers | null = null;

export function assertKey(key: Uint8Array): void {
	assert(key.length >= 1 && key.length <= ENGINE_KEY_BYTES_MAX, () => `key must be 1 to ${ENGINE_KEY_BYTES_MAX} bytes, got ${key.length}`);
}

function assertBound(bound: Uint8Array): void {
	// A bound can be one byte longer than a key, because the successor of a key is that key plus a zero byte.
	assert(bound.length <= ENGINE_KEY_BYTES_MAX + 1, () => `scan bound must be at most ${ENGINE_KEY_BYTES_MAX + 1} bytes, got ${bound.length}`);
}

/** Reads in `transaction`. If that is null, reads use the open write transaction, or else the thread's default read transaction. */
export class LmdbReadView implements ReadView {
	readonly #trees: readonly LmdbTree[];
	readonly #options: { readonly transaction: Transaction } | null;
	/** Number of open scans per tree. Writing to a tree during a scan of it is forbidden, because the cursor's behavior would be undefined. */
	protected readonly scans: number[];

	constructor(trees: readonly LmdbTree[], transaction: Transaction | null) {
		this.#trees = trees;
		this.#options = transaction === null ? null : { transaction };
		this.scans = trees.map(() => 0);
	}

	get(tree: Tree, key: Uint8Array): Uint8Array | null {
		const found = this.peek(tree, key);
		return found === null ? null : arena.copy(found);
	}

	peek(tree: Tree, key: Uint8Array): Uint8Array | null {
		assertKey(key);
		const store = this.tree(tree) as FastReads;
		const found = this.#options === null ? store.getBinaryFast(key) : store.getBinaryFast(key, this.#options);
		return found === undefined ? null : valueViews.of(found, 0, found.length);
	}

	/** If `skim` is given, records are read into its buffers instead of new memory. */
	scan(tree: Tree, lo: Uint8Array, hi: Uint8Array | null, visit: Visit, skim: ScanBuffers | null = null): void {
		assertBound(lo);
		// Without a start key, lmdb-js would skip keys whose first byte is below 5.
		const query: RangeQuery = { start: lo.length > 0 ? lo : LEAST_KEY };
		if (hi !== null) {
			assertBound(hi);
			if (compareBytes(lo, hi) >= 0) {
				return;
			}
			query.end = hi;
		}
		this.#run(tree, query, visit, skim);
	}

	skim(tree: Tree, lo: Uint8Array, hi: Uint8Array | null, visit: Visit): void {
		const buffers = spareBuffers.pop() ?? new ScanBuffers();
		this.scan(tree, lo, hi, visit, buffers);
		if (buffers.value.capacity === VALUE_BYTES_INITIAL) {
			spareBuffers.push(buffers);
		}
	}

	scanBack(tree: Tree, lo: Uint8Array, hi: Uint8Array | null, visit: Visit): void {
		assertBound(lo);
		const query: RangeQuery = { reverse: true, end: lo, inclusiveEnd: true };
		if (hi !== null) {
			assertBound(hi);
			if (compareBytes(lo, hi) >= 0) {
				return;
			}
			query.start = hi;
			query.exclusiveStart = true;
		}
		this.#run(tree, query, visit, null);
	}

	protected tree(tree: Tree): LmdbTree {
		const store = this.#trees[tree];
		assert(store !== undefined, () => `unknown tree ${tree}: the environment has ${this.#trees.length} trees`);
		return store;
	}

	#run(tree: Tree, query: RangeQuery, visit: Visit, skim: ScanBuffers | null): void {
		if (this.#options !== null) {
			query.transaction = this.#options.transaction;
		}
		this.scans[tree] = (this.scans[tree] ?? 0) + 1;
		skimming = skim;
		try {
			// for-of closes the iterator on every exit, even if `visit` throws. An open cursor would keep its snapshot alive.
			for (const record of this.tree(tree).getRange(query)) {
				skimming = null;
				if (!visit(record.key, record.value)) {
					return;
				}
				skimming = skim;
			}
		} finally {
			skimming = null;
			this.scans[tree] = (this.scans[tree] ?? 1) - 1;
		}
	}
}

/** Called before each put and removal. `valueBytes` is 0 for a removal. The key is valid only during the call. */
export type WriteObserver = (tree: Tree, key: Uint8Array, valueBytes: number) => void;

const APPEND = { append: true } as const;

export class LmdbWriteView extends LmdbReadView implements WriteView {
	/** An upper bound of the keys in each tree. Null until the first put. */
	readonly #greatest: (ReusableBuffer | null)[];
	#dirtied = 0;
	/** Total size of all large records written. */
	largeBytes = 0;
	observer: WriteObserver | null = null;

	constructor(trees: readonly LmdbTree[]) {
		super(trees, null);
		this.#greatest = trees.map(() => null);
	}

	/** If the key sorts after all existing keys, as a new revision does, LMDB's append mode is used. It avoids a search and fills leaves fully. */
	put(tree: Tree, key: Uint8Array, value: Uint8Array): void {
		const store = this.#toWrite(tree, key);
		this.observer?.(tree, key, value.length);
		const greatest = this.#greatest[tree] ?? this.#findGreatest(tree);
		const isLast = compareBytes(key, greatest.last) > 0;
		if (isLast) {
			greatest.copy(key);
			// If the append fails, lmdb-js returns false instead of throwing. Its typings omit this return value.
			const isPut: unknown = store.putSync(key, value, APPEND);
			assert(isPut === true, () => `append to tree ${tree} failed because it has a greater key`);
		} else {
			store.putSync(key, value);
		}
		this.#count(key.length + value.length + RECORD_OVERHEAD_BYTES, isLast);
	}

	remove(tree: Tree, key: Uint8Array): boolean {
		this.#dirtied += REMOVAL_BYTES;
		this.observer?.(tree, key, 0);
		return this.#toWrite(tree, key).removeSync(key);
	}

	/** Page bytes dirtied since the last takeDirtied, excluding the fixed cost of a commit. */
	get dirtied(): number {
		return this.#dirtied;
	}

	/** Returns an estimate of the page bytes dirtied since the last call. Must be called once per commit. */
	takeDirtied(): number {
		const dirtied = this.#dirtied;
		this.#dirtied = 0;
		return dirtied === 0 ? 0 : dirtied + COMMIT_BYTES;
	}

	#toWrite(tree: Tree, key: Uint8Array): LmdbTree {
		assertKey(key);
		const store = this.tree(tree);
		assert(this.scans[tree] === 0, () => `tree ${tree} was written during a scan of it; collect the keys first`);
		return store;
	}

	#findGreatest(tree: Tree): ReusableBuffer {
		const greatest = new ReusableBuffer(KEY_BYTES_INITIAL);
		greatest.copy(EMPTY_BYTES);
		this.scanBack(tree, EMPTY_BYTES, null, (key) => {
			greatest.copy(key);
			return false;
		});
		this.#greatest[tree] = greatest;
		return greatest;
	}

	/** Appended records share leaves, so they count by size. Any other put dirties a whole leaf. */
	#count(bytes: number, isLast: boolean): void {
		const isOverflow = bytes > LEAF_RECORD_BYTES_MAX;
		this.#dirtied += isOverflow ? Math.ceil(bytes / PAGE_BYTES) * PAGE_BYTES : 0;
		this.#dirtied += isLast ? (isOverflow ? 0 : bytes) : PAGE_BYTES;
		this.largeBytes += bytes < LARGE_BYTES_MIN ? 0 : bytes;
	}
}
