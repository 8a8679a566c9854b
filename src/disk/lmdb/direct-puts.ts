/**
 * Puts of small records by lmdb-js's native part itself: putSync takes half as long again to find out that there is nothing to encode. The instruction
 * is that of the pinned version (its src/writer.cpp), in the machine's order of bytes:
 *
 *   flags u32 | tree u32 | key bytes u32 | key, padded | value bytes u32 | address of the value f64, at a multiple of 8
 */
import type { Database } from 'lmdb';
import { assert } from '../../base/assert.ts';
import { nativeAddon } from './library.ts';

/** Its types leave this out. */
interface TreeInside {
	readonly env: { readonly address: number; readonly writeTxn?: object | null };
	readonly db: { readonly dbi: number };
}

export const DIRECT_VALUE_BYTES_MAX = 2_048;
const PUT = 15;
const APPEND = 0x2_0000;
const FAILED = 0x400_0000;
const KEY_AT = 12;
/** Behind an instruction with the longest key. */
const VALUE_AT = 2_048;

const { getAddress, write } = nativeAddon;
const buffer = new ArrayBuffer(VALUE_AT + DIRECT_VALUE_BYTES_MAX);
const address = getAddress(buffer);
const bytes = new Uint8Array(buffer);
const words = new Uint32Array(buffer);
const numbers = new Float64Array(buffer);

export class DirectPuts {
	readonly #environment: TreeInside['env'];
	readonly #tree: number;

	constructor(tree: Database<Uint8Array, Uint8Array>) {
		const { env, db } = tree as unknown as TreeInside;
		this.#environment = env;
		this.#tree = db.dbi;
	}

	/** Throws what putSync does. False: it was to be the last, and the tree has a greater key. */
	put(key: Uint8Array, value: Uint8Array, isLast: boolean): boolean {
		assert(Boolean(this.#environment.writeTxn), 'a put outside a write transaction');
		const valuePlace = (KEY_AT + key.length + 16) >> 3;
		words[0] = isLast ? PUT | APPEND : PUT;
		words[1] = this.#tree;
		words[2] = key.length;
		bytes.set(key, KEY_AT);
		words[2 * valuePlace - 1] = value.length;
		numbers[valuePlace] = address + VALUE_AT;
		bytes.set(value, VALUE_AT);
		write(this.#environment.address, address);
		return (words[0] & FAILED) === 0;
	}
}
