/**
 * Writes a bbolt file in one pass, given buckets in name order and keys in ascending order. bbolt and etcd can open the result for writing. Pages are
 * emitted as they fill. The two meta pages come first in the file, but are known only at the end. They depend only on key and value sizes, so a
 * caller that streams the file can compute them in advance, in a sizing pass that writes nothing.
 */
import { assert } from '../../../base/assert.ts';
import { compareWithin, concatBytes, copyBytes } from '../../../base/bytes.ts';
import {
	BUCKET_BYTES,
	ELEMENT_BYTES,
	ELEMENT_IS_BUCKET,
	encodeMetaPage,
	INLINE_BYTES_MAX,
	META_PAGES,
	PAGE_BYTES,
	PAGE_FLAG,
	PAGE_HEADER_BYTES,
	viewOf,
	writePageHeader,
} from './format.ts';

/** bbolt's own limit. */
const KEY_BYTES_MAX = 32_768;

/** Upper bound on elements per leaf: a leaf with several elements fits in one page, and each element takes more than ELEMENT_BYTES. */
const ELEMENTS_MAX = PAGE_BYTES / ELEMENT_BYTES;
/** Each element is described by three numbers: flags, key length and value length. */
const NUMBERS_PER_ELEMENT = 3;

/** Receives the file's bytes in order, starting after the meta pages. The bytes are valid only during the call. */
export interface PageSink {
	write(bytes: Uint8Array): void;
}

const encoder = new TextEncoder();

export class BboltFileWriter {
	readonly #pages: PageWriter;
	readonly #root: TreeBuilder;
	#bucket: { readonly name: Uint8Array; readonly tree: TreeBuilder } | null = null;

	/** Pass a null `sink` to compute only the meta pages. */
	constructor(sink: PageSink | null) {
		this.#pages = new PageWriter(sink);
		this.#root = new TreeBuilder(this.#pages);
	}

	/** True in the sizing pass, in which only the lengths of keys and values matter. */
	get isCounting(): boolean {
		return this.#pages.isCounting;
	}

	beginBucket(name: string): void {
		this.#endBucket();
		this.#bucket = { name: encoder.encode(name), tree: new TreeBuilder(this.#pages) };
	}

	/** Copies the key and the value into the current bucket. The value is bytes[lo, hi). */
	put(key: Uint8Array, bytes: Uint8Array, lo = 0, hi = bytes.length): void {
		assert(this.#bucket !== null, 'put() called outside a bucket');
		this.#bucket.tree.add(key, bytes, lo, hi);
	}

	/** Finishes the file and returns its two meta pages. */
	finish(): Uint8Array {
		this.#endBucket();
		const root = this.#root.finishRoot();
		const freelist = this.#pages.write(PAGE_FLAG.freelist, 0, PAGE_HEADER_BYTES, () => {});
		const meta = { pageBytes: PAGE_BYTES, root, freelist, pages: this.#pages.pages };
		return concatBytes([encodeMetaPage({ ...meta, transactionId: 0 }), encodeMetaPage({ ...meta, transactionId: 1 })]);
	}

	#endBucket(): void {
		if (this.#bucket !== null) {
			const { name, tree } = this.#bucket;
			this.#bucket = null;
			const value = tree.finishBucket();
			this.#root.add(name, value, 0, value.length, ELEMENT_IS_BUCKET);
		}
	}
}

/** Assigns page numbers and passes the pages to the sink sequentially. */
class PageWriter {
	readonly #sink: PageSink | null;
	#next = META_PAGES;
	/** Reused for all pages without overflow. */
	readonly #page = new Uint8Array(PAGE_BYTES);

	/** Pass a null `sink` to only count pages. */
	constructor(sink: PageSink | null) {
		this.#sink = sink;
	}

	get isCounting(): boolean {
		return this.#sink === null;
	}

	/** Pages written so far, including the meta pages. */
	get pages(): number {
		return this.#next;
	}

	/** Writes a page with `used` bytes, including the header, and returns its number. `fill` writes the content after the header. */
	write(flags: (typeof PAGE_FLAG)[keyof typeof PAGE_FLAG], count: number, used: number, fill: (page: Uint8Array) => void): number {
		assert(count <= 0xffff, () => `too many elements in a page: ${count}`);
		const size = Math.ceil(used / PAGE_BYTES) * PAGE_BYTES;
		const id = this.#next;
		this.#next += size / PAGE_BYTES;
		if (this.#sink !== null) {
			const page = size === PAGE_BYTES ? this.#page.fill(0) : new Uint8Array(size);
			writePageHeader(page, { id, flags, count, overflow: size / PAGE_BYTES - 1 });
			fill(page);
			this.#sink.write(page);
		}
		return id;
	}
}

/** Builds one bucket's B+tree bottom-up from ascending keys. Keeps at most one leaf, plus two branch pages per level, in memory. */
class TreeBuilder {
	readonly #pages: PageWriter;
	readonly #levels: BranchLevel[] = [];
	/** The element headers of the current leaf. Its keys and values are concatenated in #data. */
	readonly #elements = new Uint32Array(NUMBERS_PER_ELEMENT * ELEMENTS_MAX);
	#count = 0;
	#data = new Uint8Array(PAGE_BYTES);
	#dataBytes = 0;
	#firstKey: Uint8Array | null = null;
	/** Location of the previous key. */
	#lastIn = this.#data;
	#lastAt = 0;
	#lastBytes = 0;

	constructor(pages: PageWriter) {
		this.#pages = pages;
	}

	/** The value is bytes[lo, hi). */
	add(key: Uint8Array, bytes: Uint8Array, lo: number, hi: number, flags = 0): void {
		assert(key.length > 0 && key.length <= KEY_BYTES_MAX, () => `invalid key length ${key.length}`);
		const size = key.length + hi - lo;
		if (this.#count > 0 && this.#leafBytes + ELEMENT_BYTES + size > PAGE_BYTES) {
			this.#closeLeaf();
		}
		this.#firstKey ??= copyBytes(key);
		if (!this.#pages.isCounting) {
			this.#assertAscending(key);
			this.#copy(key, bytes, lo, hi);
		}
		this.#dataBytes += size;
		const at = NUMBERS_PER_ELEMENT * this.#count;
		this.#elements[at] = flags;
		this.#elements[at + 1] = key.length;
		this.#elements[at + 2] = hi - lo;
		this.#count++;
	}

	/** Writes the remaining pages and returns the number of the root page. */
	finishRoot(): number {
		if (this.#levels.length === 0) {
			return this.#writeLeaf();
		}
		if (this.#count > 0) {
			this.#closeLeaf();
		}
		for (let depth = 0; ; depth++) {
			const isTop = depth === this.#levels.length - 1;
			const level = this.#levels[depth] as BranchLevel;
			const written = level.finish(isTop);
			if (isTop && written.length === 1) {
				return (written[0] as Child).page;
			}
			for (const child of written) {
				this.#addChild(depth + 1, child);
			}
		}
	}

	/** Returns the value to store for this bucket in the root bucket: the inlined page if the bucket is small, otherwise its root page number. */
	finishBucket(): Uint8Array {
		if (this.#levels.length === 0 && this.#leafBytes + BUCKET_BYTES <= INLINE_BYTES_MAX) {
			const value = new Uint8Array(BUCKET_BYTES + this.#leafBytes);
			const page = value.subarray(BUCKET_BYTES);
			writePageHeader(page, { id: 0, flags: PAGE_FLAG.leaf, count: this.#count, overflow: 0 });
			this.#fillLeaf(page);
			return value;
		}
		const value = new Uint8Array(BUCKET_BYTES);
		viewOf(value).setBigUint64(0, BigInt(this.finishRoot()), true);
		return value;
	}

	get #leafBytes(): number {
		return PAGE_HEADER_BYTES + this.#count * ELEMENT_BYTES + this.#dataBytes;
	}

	#assertAscending(key: Uint8Array): void {
		assert(compareWithin(this.#lastIn, this.#lastAt, this.#lastAt + this.#lastBytes, key) < 0, 'bucket keys are not in ascending order');
	}

	#copy(key: Uint8Array, bytes: Uint8Array, lo: number, hi: number): void {
		const valueAt = this.#dataBytes + key.length;
		const end = valueAt + hi - lo;
		if (end > this.#data.length) {
			const grown = new Uint8Array(Math.max(end, 2 * this.#data.length));
			grown.set(this.#data.subarray(0, this.#dataBytes));
			this.#data = grown;
		}
		const data = this.#data;
		for (let i = 0; i < key.length; i++) {
			data[this.#dataBytes + i] = key[i] as number;
		}
		data.set(new Uint8Array(bytes.buffer, bytes.byteOffset + lo, hi - lo), valueAt);
		this.#lastIn = data;
		this.#lastAt = this.#dataBytes;
		this.#lastBytes = key.length;
	}

	#closeLeaf(): void {
		assert(this.#firstKey !== null, 'closing an empty leaf');
		const key = this.#firstKey;
		this.#addChild(0, { key, page: this.#writeLeaf() });
	}

	#addChild(depth: number, child: Child): void {
		let level = this.#levels[depth];
		if (level === undefined) {
			level = new BranchLevel(this.#pages);
			this.#levels.push(level);
		}
		const written = level.add(child);
		if (written !== null) {
			this.#addChild(depth + 1, written);
		}
	}

	#writeLeaf(): number {
		const page = this.#pages.write(PAGE_FLAG.leaf, this.#count, this.#leafBytes, (bytes) => this.#fillLeaf(bytes));
		this.#count = 0;
		this.#dataBytes = 0;
		this.#firstKey = null;
		if (this.#data.length > PAGE_BYTES) {
			this.#data = new Uint8Array(PAGE_BYTES);
		}
		return page;
	}

	#fillLeaf(page: Uint8Array): void {
		const view = viewOf(page);
		let at = PAGE_HEADER_BYTES;
		let keyAt = PAGE_HEADER_BYTES + this.#count * ELEMENT_BYTES;
		for (let i = 0; i < NUMBERS_PER_ELEMENT * this.#count; i += NUMBERS_PER_ELEMENT) {
			const keyBytes = this.#elements[i + 1] as number;
			const valueBytes = this.#elements[i + 2] as number;
			view.setUint32(at, this.#elements[i] as number, true);
			view.setUint32(at + 4, keyAt - at, true);
			view.setUint32(at + 8, keyBytes, true);
			view.setUint32(at + 12, valueBytes, true);
			at += ELEMENT_BYTES;
			keyAt += keyBytes + valueBytes;
		}
		page.set(this.#data.subarray(0, this.#dataBytes), at);
	}
}

interface Child {
	/** A copy of the first key in the child's subtree. */
	readonly key: Uint8Array;
	readonly page: number;
}

const CHILDREN_MIN = 2;

function sizeOf(children: readonly Child[]): number {
	let size = PAGE_HEADER_BYTES;
	for (const { key } of children) {
		size += ELEMENT_BYTES + key.length;
	}
	return size;
}

/**
 * One level of branch pages. Collects children and starts a new page when the next child would not fit. The last full page is held back, so that it
 * can share its children with the final page. This avoids a branch with a single child, which bbolt never produces.
 */
class BranchLevel {
	readonly #pages: PageWriter;
	#full: Child[] = [];
	#current: Child[] = [];
	#currentBytes = PAGE_HEADER_BYTES;

	constructor(pages: PageWriter) {
		this.#pages = pages;
	}

	/** Returns the page that this call wrote, if any, for the parent level to add. */
	add(child: Child): Child | null {
		const bytes = ELEMENT_BYTES + child.key.length;
		let written: Child | null = null;
		if (this.#currentBytes + bytes > PAGE_BYTES && this.#current.length >= CHILDREN_MIN) {
			written = this.#full.length > 0 ? this.#write(this.#full) : null;
			this.#full = this.#current;
			this.#current = [];
			this.#currentBytes = PAGE_HEADER_BYTES;
		}
		this.#current.push(child);
		this.#currentBytes += bytes;
		return written;
	}

	/** Writes and returns the remaining pages in order. If the top level has a single child, that child is returned as the root. */
	finish(isOnly: boolean): Child[] {
		const [full, current] = [this.#full, this.#current];
		if (full.length === 0) {
			return isOnly && current.length === 1 ? current : [this.#write(current)];
		}
		if (current.length >= CHILDREN_MIN) {
			return [this.#write(full), this.#write(current)];
		}
		if (full.length > CHILDREN_MIN) {
			const moved = full.splice(-1);
			return [this.#write(full), this.#write([...moved, ...current])];
		}
		return [this.#write([...full, ...current])];
	}

	#write(children: readonly Child[]): Child {
		const first = children[0] as Child;
		const page = this.#pages.write(PAGE_FLAG.branch, children.length, sizeOf(children), (bytes) => {
			const view = viewOf(bytes);
			let at = PAGE_HEADER_BYTES;
			let keyAt = PAGE_HEADER_BYTES + children.length * ELEMENT_BYTES;
			for (const child of children) {
				view.setUint32(at, keyAt - at, true);
				view.setUint32(at + 4, child.key.length, true);
				view.setBigUint64(at + 8, BigInt(child.page), true);
				bytes.set(child.key, keyAt);
				keyAt += child.key.length;
				at += ELEMENT_BYTES;
			}
		});
		return { key: first.key, page };
	}
}
