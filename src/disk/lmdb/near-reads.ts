/**
 * Gets of a write transaction that come in the order of their keys, by a cursor of lmdb-js's native part: it stays on its page, where a get searches the
 * tree from its root and the list of dirty pages at each level. The call is that of the pinned version (its src/cursor.cpp): the key is given in the
 * thread's buffer for keys, whose first word then has the size of the value; the value is copied into the thread's buffer for values if it fits.
 */
import type { Database } from 'lmdb';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import type { Sheet } from '../../base/engine.ts';
import { type NativeCursor, nativeAddon } from './library.ts';

/** Its types leave this out. */
interface TreeInside {
	readonly env: { readonly writeTxn?: object | null };
	readonly db: object;
	getBinaryFast(key: Uint8Array): unknown;
	writeKey(key: Uint8Array, target: Uint8Array, at: number): number;
	_allocateGetBuffer(bytes: number): Uint8Array;
}

const WITH_VALUE = 0x100;
const EXACT = 0x4000;
/** Far less than any buffer for values has. Beside a larger one the search is nothing. */
const VALUE_BYTES_MAX = 2_048;

const { position } = nativeAddon;
/** lmdb-js's own, one of each for a thread. The second is replaced whenever a value does not fit. */
let keys: Uint8Array = EMPTY_BYTES;
let keyWords: Uint32Array = new Uint32Array(0);
let values = sheetOf(nativeAddon.globalBuffer);

/** Invariant: every tree of this thread goes through here before it is read. Else its large values would replace the buffer unseen. */
export function followValueBuffer(tree: Database<Uint8Array, Uint8Array>): void {
	const inside = tree as unknown as TreeInside;
	const allocate = inside._allocateGetBuffer;
	inside._allocateGetBuffer = (bytes) => {
		values = sheetOf(allocate.call(inside, bytes));
		return values.bytes;
	};
	// Each file of the built program has a copy of lmdb-js. One that this thread has used before may have left its own buffer there.
	nativeAddon.setGlobalBuffer(values.bytes);
}

/** Where the value that was found last begins, by a get too. */
export function foundValue(): Sheet {
	return values;
}

export class NearReads {
	readonly #tree: TreeInside;
	#cursor: NativeCursor | null = null;
	/** No small integer, as no address is one: V8 would give the object another shape. */
	#address = Number.NaN;
	/** The cursor's. LMDB frees it when that ends. */
	#transaction: object | null = null;

	constructor(tree: Database<Uint8Array, Uint8Array>) {
		this.#tree = tree as unknown as TreeInside;
	}

	/** The size of the key's value. null: a get has to say, since the key is missing, its value is large, or something has failed. */
	find(key: Uint8Array): number | null {
		const transaction = this.#tree.env.writeTxn ?? null;
		if (transaction === null) {
			return null;
		}
		if (transaction !== this.#transaction) {
			this.#open(transaction, key);
		}
		keys.set(key);
		const isFound = position(this.#address, WITH_VALUE | EXACT, 0, key.length, 0) === key.length;
		const bytes = keyWords[0] as number;
		return isFound && bytes <= VALUE_BYTES_MAX ? bytes : null;
	}

	/** Before a record is removed: LMDB would have to take the cursor along as it joins pages. */
	close(): void {
		if (this.#cursor !== null && this.#transaction === this.#tree.env.writeTxn) {
			this.#cursor.close();
		}
		this.#cursor = null;
		this.#transaction = null;
	}

	#open(transaction: object, anyKey: Uint8Array): void {
		if (keys === EMPTY_BYTES) {
			keys = keyBufferOf(this.#tree, anyKey);
			keyWords = new Uint32Array(keys.buffer, keys.byteOffset, 1);
		}
		this.#cursor = new nativeAddon.Cursor(this.#tree.db, 0);
		this.#address = this.#cursor.address;
		this.#transaction = transaction;
	}
}

function sheetOf(bytes: Uint8Array): Sheet {
	return { bytes, words: new DataView(bytes.buffer, bytes.byteOffset) };
}

/** lmdb-js shows it only to who writes a key for it. */
function keyBufferOf(tree: TreeInside, anyKey: Uint8Array): Uint8Array {
	const { writeKey } = tree;
	let seen: Uint8Array = EMPTY_BYTES;
	tree.writeKey = (key, target, at) => {
		seen = target;
		return writeKey(key, target, at);
	};
	try {
		tree.getBinaryFast(anyKey);
	} finally {
		tree.writeKey = writeKey;
	}
	return seen;
}
