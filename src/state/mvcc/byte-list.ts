/**
 * Collects any number of byte arrays. Each array object takes 100 to 200 bytes of the heap, and a thread that reaches its heap limit ends the
 * process. Batches of small arrays are therefore packed into one buffer, which is outside the heap.
 */
import { concatBytes } from '../../base/bytes.ts';

export const BYTE_LIST_BATCH = 4_096;
/** A batch with a larger average size is not worth a copy. */
const PACKED_ITEM_BYTES_MAX = 1_024;

export class ByteList implements Iterable<Uint8Array> {
	readonly #batches: Iterable<Uint8Array>[] = [];
	#open: Uint8Array[] = [];

	/** Takes ownership of the bytes. */
	push(bytes: Uint8Array): void {
		if (this.#open.push(bytes) === BYTE_LIST_BATCH) {
			this.pack();
		}
	}

	/** Packs the current batch, even if it is not full. */
	pack(): void {
		const items = this.#open;
		this.#open = [];
		const bytes = items.reduce((sum, { length }) => sum + length, 0);
		this.#batches.push(bytes < PACKED_ITEM_BYTES_MAX * items.length ? new PackedBatch(items) : items);
	}

	/** A short list is returned as an array, which is faster to iterate over. */
	get items(): Iterable<Uint8Array> {
		return this.#batches.length === 0 ? this.#open : this;
	}

	*[Symbol.iterator](): Generator<Uint8Array, void> {
		for (const batch of this.#batches) {
			yield* batch;
		}
		yield* this.#open;
	}
}

class PackedBatch implements Iterable<Uint8Array> {
	readonly #bytes: Uint8Array;
	readonly #lengths: Uint32Array;

	constructor(items: readonly Uint8Array[]) {
		this.#bytes = concatBytes(items);
		this.#lengths = new Uint32Array(items.map(({ length }) => length));
	}

	*[Symbol.iterator](): Generator<Uint8Array, void> {
		let at = 0;
		for (const length of this.#lengths) {
			yield this.#bytes.subarray(at, at + length);
			at += length;
		}
	}
}
