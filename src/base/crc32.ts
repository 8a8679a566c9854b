/**
 * CRC-32 (the one of zlib), eight bytes a step, and the step and the shift of a sum for other polynomials (crc32c.ts). Every record that quorate
 * stores carries one, verified on each read. A thread's entry may give it zlib's for long inputs: the same sums, several times as fast.
 */

/** Eight tables of 256 in one array: entry k * 256 + b is what byte b contributes k bytes further on. */
export type CrcTables = Int32Array;

/** polynomial: reversed. */
export function makeCrcTables(polynomial: number): CrcTables {
	const tables = new Int32Array(2_048);
	for (let byte = 0; byte < 256; byte++) {
		let crc = byte;
		for (let bit = 0; bit < 8; bit++) {
			crc = crc & 1 ? (crc >>> 1) ^ polynomial : crc >>> 1;
		}
		tables[byte] = crc;
	}
	for (let i = 256; i < 2_048; i++) {
		const before = tables[i - 256] as number;
		tables[i] = (tables[before & 0xff] as number) ^ (before >>> 8);
	}
	return tables;
}

/** The sum (unsigned) of what seed is the sum of, followed by bytes[lo, hi). */
export function updateCrc(tables: CrcTables, seed: number, bytes: Uint8Array, lo: number, hi: number): number {
	let crc = ~seed;
	let at = lo;
	for (const last = hi - 7; at < last; at += 8) {
		crc ^= (bytes[at] as number) | ((bytes[at + 1] as number) << 8) | ((bytes[at + 2] as number) << 16) | ((bytes[at + 3] as number) << 24);
		crc =
			(tables[1_792 + (crc & 0xff)] as number) ^
			(tables[1_536 + ((crc >>> 8) & 0xff)] as number) ^
			(tables[1_280 + ((crc >>> 16) & 0xff)] as number) ^
			(tables[1_024 + (crc >>> 24)] as number) ^
			(tables[768 + (bytes[at + 4] as number)] as number) ^
			(tables[512 + (bytes[at + 5] as number)] as number) ^
			(tables[256 + (bytes[at + 6] as number)] as number) ^
			(tables[bytes[at + 7] as number] as number);
	}
	for (; at < hi; at++) {
		crc = (tables[(crc ^ (bytes[at] as number)) & 0xff] as number) ^ (crc >>> 8);
	}
	return ~crc >>> 0;
}

/** What a sum, or a difference between two, contributes so many bytes further on (signed). */
export type CrcShift = (sum: number, bytes: number) => number;

/** Of polynomials as the sum has them, the highest bit being the constant term: 1, and x to the 8th, which is one more byte. */
const ONE = 0x80000000;
const BYTE = 0x00800000;

/** polynomial: reversed. */
export function makeCrcShift(polynomial: number): CrcShift {
	/** What shifts by 1, 2, 4, ... bytes, as far as it was needed. Each is the square of the one before. */
	const powers = [BYTE];
	return (sum, bytes) => {
		let shifted = sum;
		for (let bit = 0, left = bytes; left > 0; bit++, left = Math.floor(left / 2)) {
			const power = powers[bit] as number;
			powers[bit + 1] ??= multiply(polynomial, power, power);
			if (left % 2 === 1) {
				shifted = multiply(polynomial, power, shifted);
			}
		}
		return shifted | 0;
	};
}

/** Of two polynomials over GF(2), modulo that of the sum. */
function multiply(polynomial: number, a: number, b: number): number {
	let product = 0;
	let factor = b;
	for (let bit = ONE; bit !== 0; bit >>>= 1) {
		if ((a & bit) !== 0) {
			product ^= factor;
		}
		factor = (factor & 1) === 1 ? (factor >>> 1) ^ polynomial : factor >>> 1;
	}
	return product;
}

const POLYNOMIAL = 0xedb88320;
const TABLES = makeCrcTables(POLYNOMIAL);
/** From here on a call into zlib costs less than the loop. */
export const NATIVE_CRC_BYTES_MIN = 256;

export type Crc32 = (bytes: Uint8Array, seed: number) => number;
let crcOfLong: Crc32 | null = null;

/** Once, as a thread begins: sums of long inputs are made by another implementation of the same. */
export function useCrcOfLong(implementation: Crc32): void {
	crcOfLong = implementation;
}

/**
 * Of a record in memory that is used again and again, so that its DataView is there: it is read four bytes at a time. The sum is signed, since V8 puts
 * half of all unsigned ones into objects. The seed may be either.
 */
export function crc32OfWords(words: DataView, seed: number, lo: number, hi: number): number {
	let crc = ~seed;
	let at = lo;
	for (const last = hi - 7; at < last; at += 8) {
		crc = shareOf(words.getInt32(at + 4, true), 0) ^ shareOf(crc ^ words.getInt32(at, true), 1_024);
	}
	if (at + 4 <= hi) {
		crc = shareOf(crc ^ words.getInt32(at, true), 0);
		at += 4;
	}
	for (; at < hi; at++) {
		crc = (TABLES[(crc ^ words.getUint8(at)) & 0xff] as number) ^ (crc >>> 8);
	}
	return ~crc;
}

/** What four bytes contribute, the last of them by the table that begins there. */
function shareOf(word: number, table: number): number {
	const first = (TABLES[table + 768 + (word & 0xff)] as number) ^ (TABLES[table + 512 + ((word >>> 8) & 0xff)] as number);
	return first ^ ((TABLES[table + 256 + ((word >>> 16) & 0xff)] as number) ^ (TABLES[table + (word >>> 24)] as number));
}

/** seed: the sum of the bytes before these, or 0. */
export function crc32(bytes: Uint8Array, seed = 0, lo = 0, hi = bytes.length): number {
	if (crcOfLong !== null && hi - lo >= NATIVE_CRC_BYTES_MIN) {
		return crcOfLong(bytes.subarray(lo, hi), seed);
	}
	return updateCrc(TABLES, seed, bytes, lo, hi);
}
