/** Collects one page of a response. Each key-value is copied only once, into pooled blocks of a fixed size. */
import { largeBytes, releaseBytes } from '../../base/large-bytes.ts';
import { varintSize, writeVarint } from '../../base/varint.ts';
import type { MessagePage } from '../interfaces/streamed-message.ts';

const HEAD_BYTES_MAX = 6;
const BLOCK_BYTES = 64 * 2 ** 10;
/** A shorter last piece is copied, so that it does not hold a whole block while it waits for the client. */
const LAST_PIECE_BYTES_MIN = BLOCK_BYTES / 8;
/** 8 MiB in total, enough for the pages of about 30 responses. */
const FREE_BLOCKS_MAX = 128;

/** One pool per thread. Allocating new buffers causes full garbage collections, which cost more than sending the bytes. */
const freeBlocks: Uint8Array[] = [];

export class PageWriter {
	/** The size of the current page. */
	bytes = 0;
	#block: Uint8Array = largeBytes(BLOCK_BYTES);
	#end = 0;
	#pieces: Uint8Array[] = [];
	#fullBlocks: Uint8Array[] = [];

	/** Writes a length-delimited field. */
	field(tag: number, body: Uint8Array): void {
		if (this.#end + HEAD_BYTES_MAX > BLOCK_BYTES) {
			this.#nextBlock();
		}
		this.#block[this.#end] = tag;
		this.#end = writeVarint(this.#block, this.#end + 1, body.length);
		this.bytes += 1 + varintSize(body.length);
		this.raw(body);
	}

	raw(bytes: Uint8Array): void {
		let rest = bytes;
		while (rest.length > BLOCK_BYTES - this.#end) {
			const free = BLOCK_BYTES - this.#end;
			this.#append(rest.subarray(0, free));
			rest = rest.subarray(free);
			this.#nextBlock();
		}
		this.#append(rest);
	}

	/** Ends the page. A page that fits in one block is copied, and need not be recycled. */
	take(): Required<MessagePage> {
		if (this.#pieces.length > 0 && this.#end >= LAST_PIECE_BYTES_MIN) {
			this.#nextBlock();
		} else if (this.#end > 0) {
			this.#pieces.push(this.#block.slice(0, this.#end));
		}
		const pieces = this.#pieces;
		const blocks = this.#fullBlocks;
		this.#pieces = [];
		this.#fullBlocks = [];
		this.#end = 0;
		this.bytes = 0;
		return { pieces, recycle: () => recycle(blocks) };
	}

	#append(bytes: Uint8Array): void {
		this.#block.set(bytes, this.#end);
		this.#end += bytes.length;
		this.bytes += bytes.length;
	}

	#nextBlock(): void {
		this.#pieces.push(this.#block.subarray(0, this.#end));
		this.#fullBlocks.push(this.#block);
		this.#block = freeBlocks.pop() ?? largeBytes(BLOCK_BYTES);
		this.#end = 0;
	}
}

function recycle(blocks: Uint8Array[]): void {
	freeBlocks.push(...blocks.splice(0, FREE_BLOCKS_MAX - freeBlocks.length));
	blocks.splice(0).forEach(releaseBytes);
}
