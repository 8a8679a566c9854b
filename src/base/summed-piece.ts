/**
 * A piece of a record that was summed before, from another seed: its part in the record's own sum follows from that, without reading it again. A sum
 * is linear: two of the same bytes differ by what is left of the difference of their seeds that many bytes further on.
 */
import type { Crc32 } from './crc32.ts';

/** The bytes [lo, hi) of a record, which sum up to `sum` from `seed` on. */
export interface SummedPiece {
	readonly lo: number;
	readonly hi: number;
	readonly seed: number;
	readonly sum: number;
}

/** Of CRC-32, reversed. */
const POLYNOMIAL = 0xedb88320;
/** Of polynomials as the sum has them, the highest bit being the constant term: 1, and x to the 8th, which is one more byte. */
const ONE = 0x80000000;
const BYTE = 0x00800000;
const LENGTH_BITS = 32;
/** What moves a sum on by 1, 2, 4, ... bytes. Each is the square of the one before. */
const MOVES = Array.from({ length: LENGTH_BITS }, () => BYTE);
for (let bit = 1; bit < LENGTH_BITS; bit++) {
	const half = MOVES[bit - 1] as number;
	MOVES[bit] = multiply(half, half);
}

/** The sum, going on from seed, of a record's bytes from `at` on, in which these pieces lie in order. */
export function sumAround(record: Uint8Array, at: number, seed: number, checksum: Crc32, pieces: readonly SummedPiece[]): number {
	let sum = seed;
	let end = at;
	for (const piece of pieces) {
		sum = (piece.sum ^ movedOn(checksum(record.subarray(end, piece.lo), sum) ^ piece.seed, piece.hi - piece.lo)) >>> 0;
		end = piece.hi;
	}
	return end < record.length || pieces.length === 0 ? checksum(record.subarray(end), sum) : sum;
}

/** What a difference between two sums has become so many equal bytes further on. */
function movedOn(difference: number, bytes: number): number {
	let moved = difference;
	for (let bit = 0; bit < LENGTH_BITS; bit++) {
		if (((bytes >>> bit) & 1) === 1) {
			moved = multiply(MOVES[bit] as number, moved);
		}
	}
	return moved;
}

/** Of two polynomials over GF(2), modulo that of the sum. */
function multiply(a: number, b: number): number {
	let product = 0;
	let factor = b;
	for (let bit = ONE; bit !== 0; bit >>>= 1) {
		if ((a & bit) !== 0) {
			product ^= factor;
		}
		factor = (factor & 1) === 1 ? (factor >>> 1) ^ POLYNOMIAL : factor >>> 1;
	}
	return product;
}
