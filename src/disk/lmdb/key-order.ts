/**
 * Where each key that is written lies among those of its tree: behind the one before it, and behind all others or not. It takes one pass over the bytes
 * that it shares with the one before, and only the others are copied. Nothing is read of the tree.
 */
import { copyBytes, sharedBytes } from '../../base/bytes.ts';

/** So many are copied faster one by one. */
const FEW_BYTES = 8;

export class KeyOrder {
	/** The newest key is its first bytes. */
	readonly #newest: Uint8Array;
	#newestBytes = 0;
	/** No key of the tree is greater; null: than the newest. */
	#greatest: Uint8Array | null;
	/** Of the newest key and the greatest. */
	#shared = 0;
	/** So many keys have come in ascending order. */
	ascending = 0;

	/** room: for the longest key. greatest: of the tree as it is; empty if it has none. */
	constructor(room: Uint8Array, greatest: Uint8Array) {
		this.#newest = room;
		this.#greatest = greatest;
	}

	/** Whether it is behind all that were ever there. */
	add(key: Uint8Array): boolean {
		const newest = this.#newest;
		const shared = sharedBytes(key, newest, this.#newestBytes);
		const ascends = isGreater(key, newest, this.#newestBytes, shared);
		this.ascending = ascends ? this.ascending + 1 : 1;
		if (this.#greatest === null) {
			this.#greatest = ascends ? null : copyBytes(newest.subarray(0, this.#newestBytes));
			this.#shared = shared;
		} else if (shared <= this.#shared) {
			// Else it has the byte by which the newest is less than the greatest.
			this.#compareWith(this.#greatest, key);
		}
		this.#take(key, shared);
		return this.#greatest === null;
	}

	/** True: the tree cannot have the key. That is said only while keys come behind all others, so that it costs no other look-up anything. */
	isAhead(key: Uint8Array): boolean {
		return this.#greatest === null && isGreater(key, this.#newest, this.#newestBytes, sharedBytes(key, this.#newest, this.#newestBytes));
	}

	#compareWith(greatest: Uint8Array, key: Uint8Array): void {
		this.#shared = sharedBytes(key, greatest, greatest.length);
		this.#greatest = isGreater(key, greatest, greatest.length, this.#shared) ? null : greatest;
	}

	#take(key: Uint8Array, shared: number): void {
		this.#newestBytes = key.length;
		if (key.length - shared > FEW_BYTES) {
			this.#newest.set(key);
			return;
		}
		for (let at = shared; at < key.length; at++) {
			this.#newest[at] = key[at] as number;
		}
	}
}

/** Than the first bytes of another, with which it shares so many. */
function isGreater(key: Uint8Array, other: Uint8Array, otherBytes: number, shared: number): boolean {
	return shared < key.length && (shared === otherBytes || (key[shared] as number) > (other[shared] as number));
}
