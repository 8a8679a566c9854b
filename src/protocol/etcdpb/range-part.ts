/** Encodes the key-values of a range as field 2 of a RangeResponse. Each key-value is copied only once, into pooled fixed-size blocks. */
import { largeBytes, releaseBytes } from '../../base/large-bytes.ts';
import { writeVarint } from '../../base/varint.ts';
import type { KeyValueBytes } from '../../state/mvcc/operations.ts';

const TAG_KVS = 0x12;
const HEAD_BYTES_MAX = 6;
/** Kept small, because an unsent response holds its first and last blocks in memory even if it uses only part of them. */
const BLOCK_BYTES = 64 * 2 ** 10;
/** 8 MiB in total, enough for several large responses at a time. */
const FREE_BLOCKS_MAX = 128;

/** One pool per thread. Allocating new buffers causes full garbage collections, which cost more than sending the bytes. */
const freeBlocks: Uint8Array[] = [];

/**
 * Returns a function that recycles the blocks, and frees those for which the pool has no room. Call it once, after `pieces` are sent or abandoned.
 * Partial blocks are skipped, because they may be shared.
 */
export function recyclerOf(pieces: readonly Uint8Array[]): () => void {
	const blocks = pieces.filter(({ length }) => length === BLOCK_BYTES);
	return () => {
		freeBlocks.push(...blocks.splice(0, FREE_BLOCKS_MAX - freeBlocks.length));
		blocks.forEach(releaseBytes);
	};
}

export class RangePartWriter {
	#block: Uint8Array = largeBytes(BLOCK_BYTES);
	/** The range [#lo, #hi) of the block is written but not yet in `#pieces`. */
	#lo = 0;
	#hi = 0;
	#pieces: Uint8Array[] = [];

	readonly add = (kv: KeyValueBytes): void => {
		if (this.#hi + HEAD_BYTES_MAX > this.#block.length) {
			this.#nextBlock();
		}
		this.#block[this.#hi] = TAG_KVS;
		this.#hi = writeVarint(this.#block, this.#hi + 1, kv.length);
		let rest = kv;
		while (rest.length > BLOCK_BYTES - this.#hi) {
			const free = BLOCK_BYTES - this.#hi;
			this.#append(rest.subarray(0, free));
			rest = rest.subarray(free);
			this.#nextBlock();
		}
		this.#append(rest);
	};

	/** Returns the bytes added since the last call, as non-empty views of the blocks. The views stay valid until they are recycled. */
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

	#nextBlock(): void {
		this.#endPiece();
		this.#block = freeBlocks.pop() ?? largeBytes(BLOCK_BYTES);
		this.#lo = 0;
		this.#hi = 0;
	}
}
