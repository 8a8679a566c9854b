/**
 * Builds one record at a time in a buffer that is used again and again: small payloads are copied once, into it, and nothing else is made per entry.
 * A large one is written from where it lies, and leaves a gap.
 * Used by the journal's store alone.
 */
import { assert } from '../../base/assert.ts';
import type { Index } from '../../base/brand.ts';
import type { SummedPiece } from '../../base/summed-piece.ts';
import { readUint32 } from '../../base/uint48.ts';
import { type Checksum, ENTRY_HEADER_BYTES } from '../layout.ts';
import type { LogBatch } from '../log-store.ts';
import { RECORD_HEADER_BYTES, type RecordHeader, sealRecord } from './record.ts';
import { batchBytesMax, COMPACTION_BYTES, ENTRY_LENGTH_BYTES, writeBatch, writeCompaction } from './steps.ts';

const BUFFER_BYTES_MIN = 64 * 2 ** 10;
/** A larger buffer, which one great turn needed, is not kept. */
const BUFFER_BYTES_KEPT_MAX = 8 * 2 ** 20;
/** From here on a payload is worth a write of its own, and its entry's sum is worth being used again for that of the record. */
const LARGE_BYTES_MIN = 64 * 2 ** 10;

interface LargePayload extends SummedPiece {
	readonly payload: Uint8Array;
}

export class RecordWriter {
	readonly #checksum: Checksum;
	readonly #salt: number;
	readonly #cursor = { bytes: new Uint8Array(BUFFER_BYTES_MIN), at: RECORD_HEADER_BYTES, gapBytesMin: LARGE_BYTES_MIN };
	#large: LargePayload[] = [];

	constructor(salt: number, checksum: Checksum) {
		this.#salt = salt;
		this.#checksum = checksum;
	}

	/** Of the body so far. */
	get length(): number {
		return this.#cursor.at - RECORD_HEADER_BYTES;
	}

	/** Returns where the batch's entries begin in the body. */
	addBatch(batch: LogBatch): number {
		this.#ensure(batchBytesMax(batch));
		const before = this.#cursor.at;
		const entriesAt = writeBatch(this.#cursor, batch, this.#checksum);
		if (this.#cursor.at - before >= LARGE_BYTES_MIN) {
			this.#noteLarge(batch, entriesAt);
		}
		return entriesAt - RECORD_HEADER_BYTES;
	}

	addCompaction(upTo: Index): void {
		this.#ensure(COMPACTION_BYTES);
		writeCompaction(this.#cursor, upTo);
	}

	/** The finished record, which is its parts one after the other and valid until the next one is begun; and its CRC. */
	seal(header: Omit<RecordHeader, 'length' | 'crc'>): { readonly parts: readonly Uint8Array[]; readonly crc: number } {
		const record = this.#cursor.bytes.subarray(0, this.#cursor.at);
		const crc = sealRecord(record, header, this.#salt, this.#checksum, this.#large);
		const parts: Uint8Array[] = [];
		let end = 0;
		for (const { lo, hi, payload } of this.#large) {
			parts.push(record.subarray(end, lo), payload);
			end = hi;
		}
		if (end < record.length) {
			parts.push(record.subarray(end));
		}
		return { parts, crc };
	}

	/** Begins the next record. */
	clear(): void {
		if (this.#cursor.bytes.length > BUFFER_BYTES_KEPT_MAX) {
			this.#cursor.bytes = new Uint8Array(BUFFER_BYTES_MIN);
		}
		this.#cursor.at = RECORD_HEADER_BYTES;
		this.#large = [];
	}

	/** An entry's own sum covers its index, the fields before the payload, and the payload. */
	#noteLarge({ entries }: LogBatch, entriesAt: number): void {
		const { bytes } = this.#cursor;
		let end = entriesAt;
		for (const [i, payload] of entries.payloads.entries()) {
			const at = end + ENTRY_LENGTH_BYTES;
			const lo = at + ENTRY_HEADER_BYTES;
			end = lo + payload.length;
			if (payload.length >= LARGE_BYTES_MIN) {
				const seed = this.#checksum(bytes.subarray(at + 4, lo), (entries.first + i) >>> 0);
				this.#large.push({ lo, hi: end, seed, sum: readUint32(bytes, at), payload });
			}
		}
	}

	#ensure(more: number): void {
		const needed = this.#cursor.at + more;
		assert(needed < 2 ** 31, () => `a record of ${needed} bytes`);
		const { bytes } = this.#cursor;
		if (needed > bytes.length) {
			const larger = new Uint8Array(Math.max(needed, 2 * bytes.length));
			larger.set(bytes.subarray(0, this.#cursor.at));
			this.#cursor.bytes = larger;
		}
	}
}
