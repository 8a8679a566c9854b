/**
 * A piece of a record that was summed before, from another seed: its part in the record's own sum follows from that, without reading it again. A sum
 * is linear: two of the same bytes differ by what is left of the difference of their seeds that many bytes further on.
 */
import { type Crc32, shiftCrc32 } from './crc32.ts';

/** The bytes [lo, hi) of a record, which sum up to `sum` from `seed` on. */
export interface SummedPiece {
	readonly lo: number;
	readonly hi: number;
	readonly seed: number;
	readonly sum: number;
}

/** The sum, going on from seed, of a record's bytes from `at` on, in which these pieces lie in order. */
export function sumAround(record: Uint8Array, at: number, seed: number, checksum: Crc32, pieces: readonly SummedPiece[]): number {
	let sum = seed;
	let end = at;
	for (const piece of pieces) {
		sum = (piece.sum ^ shiftCrc32(checksum(record.subarray(end, piece.lo), sum) ^ piece.seed, piece.hi - piece.lo)) >>> 0;
		end = piece.hi;
	}
	return end < record.length || pieces.length === 0 ? checksum(record.subarray(end), sum) : sum;
}
