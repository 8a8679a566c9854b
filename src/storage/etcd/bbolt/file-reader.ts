/**
 * Reads an untrusted bbolt file one page at a time. A traversal always terminates: it throws if a page is visited twice, lies outside the file or is
 * out of key order. The reader keeps only the pages on the path to the current leaf in memory, plus a bitmap of visited pages.
 */
import { compareBytes, copyBytes } from '../../../base/bytes.ts';
import {
	BUCKET_BYTES,
	damagedFile,
	damagedPage,
	decodeMeta,
	ELEMENT_BYTES,
	ELEMENT_IS_BUCKET,
	META_BYTES,
	META_PAGES,
	type Meta,
	PAGE_FLAG,
	PAGE_HEADER_BYTES,
	readNumber,
	viewOf,
} from './format.ts';

export interface PageSource {
	/** Size of the database, without any trailer. */
	readonly size: number;
	/** Returns exactly the requested bytes, which must be in range. Later reads do not overwrite the result. */
	read(offset: number, length: number): Uint8Array;
}

export interface Entry {
	readonly key: Uint8Array;
	readonly value: Uint8Array;
	/** The page that holds the entry, for error messages and progress. */
	readonly page: number;
}

interface LeafElement extends Entry {
	readonly flags: number;
}

interface BranchElement {
	readonly key: Uint8Array;
	readonly page: number;
}

const PAGE_SIZES = [512, 1_024, 2_048, 4_096, 8_192, 16_384, 32_768, 65_536];
/** Largest accepted page, including its overflow pages. */
const NODE_BYTES_MAX = 256 * 2 ** 20;
/** No valid tree that fits on a disk is deeper than this, even with only two children per branch. */
const DEPTH_MAX = 64;
const decoder = new TextDecoder();

export class BboltFileReader {
	readonly #source: PageSource;
	readonly #meta: Meta;
	readonly #buckets = new Map<string, LeafElement>();

	/** Reads the meta pages and the bucket list. The constructor and every traversal throw snapshot_unusable for a corrupt file. */
	constructor(source: PageSource) {
		this.#source = source;
		this.#meta = readMeta(source);
		for (const found of this.#walk(this.#meta.root)) {
			if ((found.flags & ELEMENT_IS_BUCKET) === 0) {
				throw damagedPage(found.page, 'key outside any bucket');
			}
			this.#buckets.set(decoder.decode(found.key), { ...found, value: copyBytes(found.value) });
		}
	}

	/** Size of all pages, used or free. The file may be longer. */
	get bytes(): number {
		return this.#meta.pages * this.#meta.pageBytes;
	}

	/** Sorted bytewise. */
	get bucketNames(): readonly string[] {
		return [...this.#buckets.keys()];
	}

	/** Yields entries in ascending order, or nothing if the bucket does not exist. An entry is valid until the next one is yielded. */
	*entries(bucket: string): Generator<Entry> {
		const found = this.#buckets.get(bucket);
		if (found === undefined) {
			return;
		}
		if (found.value.length < BUCKET_BYTES) {
			throw damagedPage(found.page, `header of bucket ${bucket} is too short: ${found.value.length} bytes`);
		}
		const root = readNumber(viewOf(found.value), 0);
		const inline = root === 0 ? new Page(found.page, found.value.subarray(BUCKET_BYTES)) : null;
		for (const { flags, ...entry } of inline === null ? this.#walk(root) : leafElements(inline, null)) {
			if ((flags & ELEMENT_IS_BUCKET) !== 0) {
				throw damagedPage(entry.page, `bucket ${bucket} contains a nested bucket`);
			}
			yield entry;
		}
	}

	*#walk(root: number): Generator<LeafElement> {
		const visited = new Uint8Array(Math.ceil(this.#meta.pages / 8));
		const stack: { readonly page: Page; next: number; readonly hi: Uint8Array | null }[] = [];
		const enter = (id: number, lo: Uint8Array | null, hi: Uint8Array | null): void => {
			if (stack.length === DEPTH_MAX) {
				throw damagedPage(id, `the tree is more than ${DEPTH_MAX} levels deep`);
			}
			const page = this.#readPage(id, visited);
			checkFirstKey(page, lo);
			stack.push({ page, next: 0, hi });
		};
		enter(root, null, null);
		for (let top = stack.at(-1); top !== undefined; top = stack.at(-1)) {
			const { page, hi } = top;
			if (!page.isBranch) {
				yield* leafElements(page, hi);
				stack.pop();
			} else if (top.next === page.count) {
				stack.pop();
			} else {
				const child = page.branch(top.next++);
				const after = top.next < page.count ? page.branch(top.next).key : hi;
				if (!isBelow(child.key, after)) {
					throw damagedPage(page.id, `child ${top.next - 1} is out of order`);
				}
				enter(child.page, child.key, after);
			}
		}
	}

	#readPage(id: number, visited: Uint8Array): Page {
		const { pageBytes, pages } = this.#meta;
		this.#visit(id, visited);
		const header = viewOf(this.#source.read(id * pageBytes, PAGE_HEADER_BYTES));
		if (readNumber(header, 0) !== id) {
			throw damagedPage(id, `the header has the wrong page ID ${readNumber(header, 0)}`);
		}
		const overflow = header.getUint32(12, true);
		if (id + overflow >= pages || (overflow + 1) * pageBytes > NODE_BYTES_MAX) {
			throw damagedPage(id, `${overflow} overflow pages exceed the size limit or extend beyond the last page, ${pages - 1}`);
		}
		for (let each = id + 1; each <= id + overflow; each++) {
			this.#visit(each, visited);
		}
		return new Page(id, this.#source.read(id * pageBytes, (overflow + 1) * pageBytes));
	}

	#visit(id: number, visited: Uint8Array): void {
		if (id < META_PAGES || id >= this.#meta.pages) {
			throw damagedPage(id, `referenced by the tree, but outside the valid range ${META_PAGES} to ${this.#meta.pages - 1}`);
		}
		const [byte, bit] = [Math.floor(id / 8), 1 << (id % 8)];
		const before = visited[byte] as number;
		if ((before & bit) !== 0) {
			throw damagedPage(id, 'referenced twice by the tree');
		}
		visited[byte] = before | bit;
	}
}

/** `hi` is the exclusive upper bound of the keys, or null if there is none. */
function* leafElements(page: Page, hi: Uint8Array | null): Generator<LeafElement> {
	let before: Uint8Array | null = null;
	for (let i = 0; i < page.count; i++) {
		const element = page.leaf(i);
		if (element.key.length === 0 || (before !== null && compareBytes(before, element.key) >= 0) || !isBelow(element.key, hi)) {
			throw damagedPage(page.id, `key ${i} is out of order`);
		}
		before = element.key;
		yield element;
	}
}

function checkFirstKey(page: Page, lo: Uint8Array | null): void {
	if (lo !== null && page.count > 0) {
		const first: BranchElement | LeafElement = page.isBranch ? page.branch(0) : page.leaf(0);
		if (compareBytes(first.key, lo) < 0) {
			throw damagedPage(page.id, 'the first key sorts before the separator key in the parent page');
		}
	}
}

function isBelow(key: Uint8Array, hi: Uint8Array | null): boolean {
	return hi === null || compareBytes(key, hi) < 0;
}

/** Returns the valid meta page with the higher transaction ID, as bbolt does. */
function readMeta(source: PageSource): Meta {
	const first = metaAt(source, 0);
	const seconds = first !== null ? [first.pageBytes] : PAGE_SIZES;
	const second = seconds.map((pageBytes) => metaAt(source, pageBytes)).find((meta, i) => meta !== null && meta.pageBytes === seconds[i]) ?? null;
	const meta = second !== null && (first === null || second.transactionId > first.transactionId) ? second : first;
	if (meta === null) {
		throw damagedFile('pages 0 and 1: no valid bbolt meta page with a correct checksum');
	}
	const { pageBytes, pages } = meta;
	if (!PAGE_SIZES.includes(pageBytes)) {
		throw damagedPage(meta.transactionId % META_PAGES, `invalid page size of ${pageBytes} bytes`);
	}
	if (pages * pageBytes > source.size) {
		const whole = Math.floor(source.size / pageBytes);
		throw damagedPage(whole, `the file is truncated: it has ${source.size} bytes, expected ${pages} pages of ${pageBytes} bytes`);
	}
	return meta;
}

function metaAt(source: PageSource, pageAt: number): Meta | null {
	const at = pageAt + PAGE_HEADER_BYTES;
	return at + META_BYTES > source.size ? null : decodeMeta(source.read(at, META_BYTES));
}

/** A branch or leaf page. Counts, offsets and lengths are validated before use. */
class Page {
	/** The page number for error messages. An inline bucket uses the number of the page that contains it. */
	readonly id: number;
	readonly isBranch: boolean;
	readonly count: number;
	readonly #bytes: Uint8Array;
	readonly #view: DataView;

	/** `bytes` includes the overflow pages. */
	constructor(id: number, bytes: Uint8Array) {
		this.id = id;
		this.#bytes = bytes;
		if (bytes.length < PAGE_HEADER_BYTES) {
			throw damagedPage(id, `the page is too short: ${bytes.length} bytes`);
		}
		this.#view = viewOf(bytes);
		const flags = this.#view.getUint16(8, true);
		if (flags !== PAGE_FLAG.branch && flags !== PAGE_FLAG.leaf) {
			throw damagedPage(id, `expected a branch or leaf page, got flags 0x${flags.toString(16)}`);
		}
		this.isBranch = flags === PAGE_FLAG.branch;
		this.count = this.#view.getUint16(10, true);
		if (PAGE_HEADER_BYTES + this.count * ELEMENT_BYTES > bytes.length) {
			throw damagedPage(id, `${this.count} elements do not fit in ${bytes.length} bytes`);
		}
		if (this.isBranch && this.count === 0) {
			throw damagedPage(id, 'branch page has no children');
		}
	}

	leaf(index: number): LeafElement {
		const at = PAGE_HEADER_BYTES + index * ELEMENT_BYTES;
		const keyAt = at + this.#view.getUint32(at + 4, true);
		const keyBytes = this.#view.getUint32(at + 8, true);
		const key = this.#slice(keyAt, keyBytes, index);
		const value = this.#slice(keyAt + keyBytes, this.#view.getUint32(at + 12, true), index);
		return { flags: this.#view.getUint32(at, true), key, value, page: this.id };
	}

	branch(index: number): BranchElement {
		const at = PAGE_HEADER_BYTES + index * ELEMENT_BYTES;
		const key = this.#slice(at + this.#view.getUint32(at, true), this.#view.getUint32(at + 4, true), index);
		return { key, page: readNumber(this.#view, at + 8) };
	}

	#slice(at: number, length: number, index: number): Uint8Array {
		if (at + length > this.#bytes.length || at < PAGE_HEADER_BYTES + this.count * ELEMENT_BYTES) {
			throw damagedPage(this.id, `element ${index} spans bytes ${at} to ${at + length}, outside the data of the ${this.#bytes.length}-byte page`);
		}
		return this.#bytes.subarray(at, at + length);
	}
}
