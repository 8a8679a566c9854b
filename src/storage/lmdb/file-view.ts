/**
 * A read view of one LMDB commit that parses the data file's pages directly. It speeds up full scans of large trees, for which lmdb-js would call
 * into C++ for every record. The caller must hold a read transaction at this commit or an earlier one, so that LMDB does not reuse the pages.
 */
import { assert, must } from '../../base/assert.ts';
import { compareBytes, copyBytes, EMPTY_BYTES } from '../../base/bytes.ts';
import type { ReadView, Tree, Visit } from '../../base/engine.ts';
import { partitionPoint } from '../../base/partition-point.ts';
import { type MetaPage, readNewerMetaPage, treeRecordsOf } from './meta-page.ts';
import { PageDamage, type PageFile, TreePage, type TreeRecord } from './page.ts';
import { ReadAheadFile } from './read-ahead.ts';

/** The key starts at keys[keyAt], and the value is values[lo, hi). Both are valid only during the call. Returning false stops the scan. */
type VisitInPlace = (keys: Uint8Array, keyAt: number, values: Uint8Array, lo: number, hi: number) => boolean;

interface Range {
	readonly lo: Uint8Array;
	readonly hi: Uint8Array | null;
	readonly isBack: boolean;
}

interface Walk {
	readonly tree: TreeRecord;
	readonly range: Range;
	readonly visit: (page: TreePage, i: number) => boolean;
}

const ALL: Range = { lo: EMPTY_BYTES, hi: null, isBack: false };
/** Limit on attempts to get two identical reads of the meta page. Reads differ only if a commit happens between them. */
const READ_ATTEMPTS_MAX = 1_000;

export class LmdbFileView implements ReadView {
	readonly #file: PageFile;
	readonly #trees: readonly TreeRecord[];
	/** Page buffers that no walk is using. A visitor can start a nested walk. */
	readonly #spare: TreePage[] = [];

	/** `path` is used in error messages. `names` lists the trees, indexed by tree number. `meta` selects the commit (by default, the latest). */
	constructor(descriptor: number, path: string, names: readonly string[], meta: MetaPage = readStableMetaPage(descriptor, path)) {
		this.#file = new ReadAheadFile(descriptor, meta.transactionId, () => {});
		const found = new Map<string, TreeRecord>();
		this.#walk(treeRecordsOf(meta).main, ALL, (page, i) => {
			const name = page.key(i).toString('latin1').replace(/\0$/, '');
			const record = page.treeRecord(i, name);
			return record === null || found.set(name, record).size > 0;
		});
		this.#trees = names.map((name) => found.get(name) ?? emptyTree(name));
	}

	get(tree: Tree, key: Uint8Array): Uint8Array | null {
		let found: Uint8Array | null = null;
		this.scan(tree, key, null, (at, value) => {
			found = compareBytes(at, key) === 0 ? copyBytes(value) : null;
			return false;
		});
		return found;
	}

	scan(tree: Tree, lo: Uint8Array, hi: Uint8Array | null, visit: Visit): void {
		this.#walk(this.#record(tree), { lo, hi, isBack: false }, (page, i) => visit(page.key(i), this.#value(page, i)));
	}

	scanBack(tree: Tree, lo: Uint8Array, hi: Uint8Array | null, visit: Visit): void {
		this.#walk(this.#record(tree), { lo, hi, isBack: true }, (page, i) => visit(page.key(i), this.#value(page, i)));
	}

	/** Like scan, but allocates no objects per record. */
	each(tree: Tree, lo: Uint8Array, hi: Uint8Array | null, visit: VisitInPlace): void {
		this.#walk(this.#record(tree), { lo, hi, isBack: false }, (page, i) => {
			const at = page.dataAt(i);
			if (at !== null) {
				return visit(page.array, page.keyAt(i), page.array, at, at + page.dataBytes(i));
			}
			const value = this.#value(page, i);
			return visit(page.array, page.keyAt(i), value, 0, value.length);
		});
	}

	/** Returns the numbers of the pages on the paths to the keys, which must be in ascending order. It reads only branch pages. */
	findPages(tree: Tree, keys: readonly Uint8Array[]): readonly number[] {
		const { root, depth } = this.#record(tree);
		return root === null ? [] : this.#pagesBelow(root, depth - 1, keys);
	}

	#pagesBelow(number: number, height: number, keys: readonly Uint8Array[]): readonly number[] {
		if (height === 0) {
			return [number];
		}
		const page = new TreePage();
		page.load(this.#file, number);
		const pages = [number];
		let lo = 0;
		for (let i = 0; i < page.count && lo < keys.length; i++) {
			const end = i + 1 < page.count ? page.key(i + 1) : null;
			const hi = end === null ? keys.length : partitionPoint(lo, keys.length, (at) => compareBytes(keys[at] as Uint8Array, end) < 0);
			if (hi > lo) {
				pages.push(...this.#pagesBelow(page.child(i), height - 1, keys.slice(lo, hi)));
			}
			lo = hi;
		}
		return pages;
	}

	#record(tree: Tree): TreeRecord {
		return must(this.#trees[tree] ?? null, `tree ${tree}`);
	}

	#value(page: TreePage, i: number): Buffer {
		return page.value(i, this.#file, () => {});
	}

	#walk(tree: TreeRecord, range: Range, visit: Walk['visit']): void {
		if (tree.root !== null) {
			this.#descend({ tree, range, visit }, tree.root, 1);
		}
	}

	/** Returns false if the visitor stopped the walk. */
	#descend(walk: Walk, number: number, level: number): boolean {
		const page = this.#spare.pop() ?? new TreePage();
		try {
			page.load(this.#file, number);
			return this.#visitAll(walk, page, level);
		} finally {
			this.#spare.push(page);
		}
	}

	#visitAll(walk: Walk, page: TreePage, level: number): boolean {
		const { tree, range, visit } = walk;
		if (page.isLeaf !== (level === tree.depth)) {
			throw new PageDamage(`tree ${tree.name}: unexpected ${page.isLeaf ? 'leaf' : 'branch'} page at level ${level} of ${tree.depth}`);
		}
		const [first, end] = nodeRangeOf(page, range);
		for (let step = 0; step < end - first; step++) {
			const i = range.isBack ? end - 1 - step : first + step;
			if (!(page.isLeaf ? visit(page, i) : this.#descend(walk, page.child(i), level + 1))) {
				return false;
			}
		}
		return true;
	}
}

/** Stands in for a tree that did not exist when the file was written. */
function emptyTree(name: string): TreeRecord {
	return { name, flags: 0, depth: 0, branchPages: 0, leafPages: 0, overflowPages: 0, entries: 0, root: null };
}

/** Reads the newer meta page until two reads agree, because a concurrent commit can cause a torn read. */
function readStableMetaPage(descriptor: number, path: string): MetaPage {
	let meta = readNewerMetaPage(descriptor, path);
	for (let attempts = 0; attempts < READ_ATTEMPTS_MAX; attempts++) {
		const again = readNewerMetaPage(descriptor, path);
		if (again.bytes.equals(meta.bytes)) {
			return again;
		}
		meta = again;
	}
	assert(false, `${path}: the meta page changed on every read`);
}

/** Returns the nodes [first, end) that can contain keys in [lo, hi). In a branch page, node 0 covers all keys below the key of node 1. */
function nodeRangeOf(page: TreePage, { lo, hi }: Range): readonly [first: number, end: number] {
	const from = page.isLeaf ? 0 : 1;
	const first = lo.length === 0 ? from : findKey(page, from, lo);
	return [first - from, hi === null ? page.count : findKey(page, from, hi)];
}

/** Returns the first node at or after `from` whose key is >= `key`. */
function findKey(page: TreePage, from: number, key: Uint8Array): number {
	if (page.count <= from || !page.isKeyBelow(from, key)) {
		return from;
	}
	return page.isKeyBelow(page.count - 1, key) ? page.count : partitionPoint(from, page.count, (at) => page.isKeyBelow(at, key));
}
