/**
 * A compact queue of a range's rows, in the order of the response. A row is either a position in history, which takes two to six bytes, or the bytes
 * of a keys-only result. One list has rows of one kind, and all rows are pushed before the first is taken.
 */
import { must } from '../../base/assert.ts';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import { VarintReader, writeVarint } from '../../base/varint.ts';
import type { RevisionPoint } from './visible.ts';

/** V8 allocates an array of this size on the heap, which is fast. */
const FIRST_BLOCK_BYTES = 64;
const BLOCK_BYTES_MAX = 64 * 2 ** 10;
const GROWTH = 8;
const VARINT_BYTES_MAX = 8;

interface Block {
	readonly bytes: Uint8Array;
	end: number;
}

const NO_BLOCK: Readonly<Block> = { bytes: EMPTY_BYTES, end: 0 };

export class RowList {
	/** The memory that the list has allocated. */
	bytes = 0;
	readonly #blocks: Block[] = [];
	#current = NO_BLOCK;
	#reader = new VarintReader(EMPTY_BYTES, 0);
	/** A main revision is stored as the difference from the previous one, with the sign in the lowest bit. */
	#pushedMain = 0;
	#takenMain = 0;

	pushPosition({ main, sub }: RevisionPoint): void {
		const block = this.#blockFor(2 * VARINT_BYTES_MAX);
		const difference = main - this.#pushedMain;
		this.#pushedMain = main;
		block.end = writeVarint(block.bytes, block.end, difference < 0 ? 1 - 2 * difference : 2 * difference);
		block.end = writeVarint(block.bytes, block.end, sub);
	}

	takePosition(): RevisionPoint {
		const encoded = this.#takeNumber();
		this.#takenMain += encoded % 2 === 1 ? (1 - encoded) / 2 : encoded / 2;
		return { main: this.#takenMain, sub: this.#reader.next() };
	}

	pushBytes(bytes: Uint8Array): void {
		const block = this.#blockFor(VARINT_BYTES_MAX + bytes.length);
		const at = writeVarint(block.bytes, block.end, bytes.length);
		block.bytes.set(bytes, at);
		block.end = at + bytes.length;
	}

	takeBytes(): Uint8Array {
		const length = this.#takeNumber();
		this.#reader.at += length;
		return this.#current.bytes.subarray(this.#reader.at - length, this.#reader.at);
	}

	#blockFor(rowBytes: number): Block {
		const last = this.#blocks.at(-1);
		if (last !== undefined && last.end + rowBytes <= last.bytes.length) {
			return last;
		}
		const block = { bytes: new Uint8Array(Math.max(rowBytes, FIRST_BLOCK_BYTES, Math.min(BLOCK_BYTES_MAX, GROWTH * this.bytes))), end: 0 };
		this.bytes += block.bytes.length;
		this.#blocks.push(block);
		return block;
	}

	#takeNumber(): number {
		if (this.#reader.at === this.#current.end) {
			this.#current = must(this.#blocks.shift(), 'another block of rows');
			this.#reader = new VarintReader(this.#current.bytes, 0);
		}
		return this.#reader.next();
	}
}
