/**
 * Extends each write to a WAL segment to whole blocks of the file system. Before the kernel changes a part of a block that is not in the page cache,
 * it reads that block, which would add a disk read to every append. A write therefore begins with the bytes that precede it in its first block, and
 * ends with zeros.
 *
 * Neither endangers a record. The preceding bytes are rewritten unchanged, as the kernel does when it writes back a block, so a torn write leaves them
 * intact. The zeros follow the newest record, where a segment has only migrated records from its previous use, or the remains of a torn write.
 */
import { assert } from '../../../base/assert.ts';
import type { Segment, SegmentFiles } from './segment-files.ts';

/** A longer write is split into parts of this size. */
const BUFFER_BYTES = 256 * 2 ** 10;

export type BlockFiles = Pick<SegmentFiles, 'read' | 'write'>;

export class BlockWriter {
	readonly #blockBytes: number;
	readonly #files: BlockFiles;
	readonly #buffer = new Uint8Array(BUFFER_BYTES);
	/** The location of the block that was written last. Invariant: #buffer starts with the contents of that block. */
	#lastBlock: { readonly id: number; readonly at: number } | null = null;

	/** All writes to the segments in `files` must pass through this object. */
	constructor(blockBytes: number, files: BlockFiles) {
		assert(BUFFER_BYTES % blockBytes === 0, () => `the block size must divide ${BUFFER_BYTES}, got ${blockBytes}`);
		this.#blockBytes = blockBytes;
		this.#files = files;
	}

	/** Writes `bytes` at offset `at`, and zeros up to the end of the last block or of the segment, whichever comes first. */
	write(segment: Segment, at: number, bytes: Uint8Array): void {
		for (let done = 0; done < bytes.length;) {
			const partBytesMax = BUFFER_BYTES - ((at + done) % this.#blockBytes);
			const part = bytes.subarray(done, done + partBytesMax);
			this.#writePart(segment, at + done, part);
			done += part.length;
		}
	}

	#writePart(segment: Segment, at: number, part: Uint8Array): void {
		const { id } = segment;
		const precedingBytes = at % this.#blockBytes;
		const start = at - precedingBytes;
		const isBuffered = this.#lastBlock?.id === id && this.#lastBlock.at === start;
		if (precedingBytes > 0 && !isBuffered) {
			this.#files.read(id, start, this.#buffer.subarray(0, precedingBytes));
		}
		const usedBytes = precedingBytes + part.length;
		const wholeBytes = Math.ceil(usedBytes / this.#blockBytes) * this.#blockBytes;
		this.#buffer.set(part, precedingBytes);
		this.#buffer.fill(0, usedBytes, wholeBytes);
		this.#files.write(id, start, this.#buffer.subarray(0, Math.min(wholeBytes, segment.bytes - start)));

		const lastBlockOffset = wholeBytes - this.#blockBytes;
		this.#buffer.copyWithin(0, lastBlockOffset, wholeBytes);
		this.#lastBlock = { id, at: start + lastBlockOffset };
	}
}
