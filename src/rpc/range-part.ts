/** Encodes the key-values of a range as field 2 of a RangeResponse, with one copy of each, into blocks that successive pages share. */
import { largeBytes } from '../base/large-bytes.ts';
import { writeVarint } from '../base/varint.ts';
import type { KeyValueBytes } from '../mvcc/operations.ts';

const TAG_KVS = 0x12;
const HEAD_BYTES_MAX = 6;
/** A response that waits for its client keeps its first and last block alive. */
const BLOCK_BYTES = 64 * 2 ** 10;

export class RangePartWriter {
	#block = largeBytes(BLOCK_BYTES);
	/** [#lo, #hi) of the block is written and not yet among the pieces. */
	#lo = 0;
	#hi = 0;
	#pieces: Uint8Array[] = [];

	/** Copies the key-value. */
	readonly add = (kv: KeyValueBytes): void => {
		if (this.#hi + HEAD_BYTES_MAX > this.#block.length) {
			this.#nextBlock(BLOCK_BYTES);
		}
		this.#block[this.#hi] = TAG_KVS;
		this.#hi = writeVarint(this.#block, this.#hi + 1, kv.length);
		const free = this.#block.length - this.#hi;
		if (kv.length <= free) {
			this.#append(kv);
		} else {
			this.#append(kv.subarray(0, free));
			this.#nextBlock(Math.max(BLOCK_BYTES, kv.length - free));
			this.#append(kv.subarray(free));
		}
	};

	/** All that was added since the last call, in pieces of which none is empty. They are never written again. */
	take(): readonly Uint8Array[] {
		this.#endPiece();
		const pieces = this.#pieces;
		this.#pieces = [];
		return pieces;
	}

	#append(bytes: Uint8Array): void {
		this.#block.set(bytes, this.#hi);
		this.#hi += bytes.length;
	}

	#endPiece(): void {
		if (this.#hi > this.#lo) {
			this.#pieces.push(this.#block.subarray(this.#lo, this.#hi));
			this.#lo = this.#hi;
		}
	}

	#nextBlock(bytes: number): void {
		this.#endPiece();
		this.#block = largeBytes(bytes);
		this.#lo = 0;
		this.#hi = 0;
	}
}
