/**
 * Puts of small records by lmdb-js's native part itself: putSync takes half as long again to find out that there is nothing to encode. The instruction
 * is that of the pinned version (its src/writer.cpp), in the machine's order of bytes:
 *
 *   flags u32 | tree u32 | key bytes u32 | key, padded | value bytes u32 | address of the value f64, at a multiple of 8
 */
import type { Database } from 'lmdb';
import { assert } from '../../base/assert.ts';
import { DESK_VALUE_BYTES_MAX, ENGINE_KEY_BYTES_MAX, type Sheet } from '../../base/engine.ts';
import { nativeAddon } from './library.ts';

/** Its types leave this out. */
interface TreeInside {
	readonly env: { readonly address: number; readonly writeTxn?: object | null };
	readonly db: { readonly dbi: number };
}

const PUT = 15;
const APPEND = 0x2_0000;
const FAILED = 0x400_0000;
const KEY_AT = 12;
/** With the longest key. */
const INSTRUCTION_BYTES = 2_048;

const { write } = nativeAddon;
const values = new ArrayBuffer(DESK_VALUE_BYTES_MAX);
const valuesAddress = nativeAddon.getAddress(values);
/** Where the value of a put has to be. */
export const DIRECT_VALUE: Sheet = { bytes: new Uint8Array(values), words: new DataView(values) };

export class DirectPuts {
	readonly #environment: TreeInside['env'];
	readonly #environmentAddress: number;
	readonly #buffer = new ArrayBuffer(INSTRUCTION_BYTES);
	readonly #address = nativeAddon.getAddress(this.#buffer);
	readonly #words = new Uint32Array(this.#buffer);
	readonly #numbers = new Float64Array(this.#buffer);
	/** Where the key of a put has to be. It stays there. */
	readonly key = new Uint8Array(this.#buffer, KEY_AT, ENGINE_KEY_BYTES_MAX);

	constructor(tree: Database<Uint8Array, Uint8Array>) {
		const { env, db } = tree as unknown as TreeInside;
		this.#environment = env;
		this.#environmentAddress = env.address;
		this.#words[1] = db.dbi;
	}

	/** Throws what putSync does. False: it was to be the last, and the tree has a greater key. */
	put(keyBytes: number, valueBytes: number, isLast: boolean): boolean {
		assert(Boolean(this.#environment.writeTxn), 'a put outside a write transaction');
		const words = this.#words;
		const valuePlace = (KEY_AT + keyBytes + 16) >> 3;
		words[0] = isLast ? PUT | APPEND : PUT;
		words[2] = keyBytes;
		words[2 * valuePlace - 1] = valueBytes;
		this.#numbers[valuePlace] = valuesAddress;
		write(this.#environmentAddress, this.#address);
		return (words[0] & FAILED) === 0;
	}
}
