/**
 * Computes CRC-32 (zlib's polynomial) with the slicing-by-8 algorithm. crc32c.ts shares the code that is independent of the polynomial. Every stored
 * record has a CRC that is verified on each read. For long inputs, a thread can switch to zlib's native code, which is several times faster.
 */

/** Eight tables of 256 entries. Entry k * 256 + b is the contribution of byte b when k more bytes follow it. */
export type CrcTables = Int32Array;

/** `polynomial` is in reversed bit order. */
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

/** Extends the checksum `seed` by bytes[lo, hi). The result is unsigned. */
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

/** Advances a CRC (or the XOR of two CRCs) over `bytes` zero bytes, so that checksums can be combined. The result is signed. */
export type CrcShift = (crc: number, bytes: number) => number;

/** The polynomials 1 and x^8 (a shift by one byte), in reversed bit order: the highest bit is the constant term. */
const ONE = 0x80000000;
const BYTE = 0x00800000;

/** `polynomial` is in reversed bit order. */
export function makeCrcShift(polynomial: number): CrcShift {
	/** The tables that shift by 1, 2, 4, ... bytes, computed on demand. The factor of each is the square of the previous one. */
	const tables: Int32Array[] = [];
	let factor = BYTE;
	return (crc, bytes) => {
		let shifted = crc | 0;
		for (let bit = 0, left = bytes; left > 0; bit++, left = Math.floor(left / 2)) {
			if (bit === tables.length) {
				tables.push(productsOf(polynomial, factor));
				factor = multiply(polynomial, factor, factor);
			}
			if (left % 2 === 1) {
				const table = tables[bit] as Int32Array;
				const low = (table[shifted & 0xff] as number) ^ (table[256 + ((shifted >>> 8) & 0xff)] as number);
				shifted = low ^ (table[512 + ((shifted >>> 16) & 0xff)] as number) ^ (table[768 + (shifted >>> 24)] as number);
			}
		}
		return shifted;
	};
}

/** Entry k * 256 + b is the product of `factor` and the CRC whose byte k is b, and whose other bytes are 0. */
function productsOf(polynomial: number, factor: number): Int32Array {
	return Int32Array.from({ length: 1_024 }, (_, i) => multiply(polynomial, factor, (i & 0xff) << (8 * (i >>> 8))));
}

/** Multiplies two polynomials over GF(2), modulo the CRC polynomial. */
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
/** For inputs of at least this size, a call into zlib is cheaper than the JavaScript loop. */
export const NATIVE_CRC_BYTES_MIN = 256;

export type Crc32 = (bytes: Uint8Array, seed: number) => number;
let nativeCrc: Crc32 | null = null;

/** Installs a native implementation for long inputs. Called once when a thread starts. */
export function useNativeCrc32(implementation: Crc32): void {
	nativeCrc = implementation;
}

/**
 * Computes the CRC-32 of view[lo, hi), reading four bytes at a time. The result is signed, because V8 allocates integers of 2^31 or more on the heap.
 * The seed may be signed or unsigned.
 */
export function crc32OfView(view: DataView, seed: number, lo: number, hi: number): number {
	let crc = ~seed;
	let at = lo;
	for (const last = hi - 7; at < last; at += 8) {
		crc = contributionOf(view.getInt32(at + 4, true), 0) ^ contributionOf(crc ^ view.getInt32(at, true), 1_024);
	}
	if (at + 4 <= hi) {
		crc = contributionOf(crc ^ view.getInt32(at, true), 0);
		at += 4;
	}
	for (; at < hi; at++) {
		crc = (TABLES[(crc ^ view.getUint8(at)) & 0xff] as number) ^ (crc >>> 8);
	}
	return ~crc;
}

/** Returns the CRC contribution of the four bytes in `word`. `table` is the offset in TABLES of the table for the last byte. */
function contributionOf(word: number, table: number): number {
	const first = (TABLES[table + 768 + (word & 0xff)] as number) ^ (TABLES[table + 512 + ((word >>> 8) & 0xff)] as number);
	return first ^ ((TABLES[table + 256 + ((word >>> 16) & 0xff)] as number) ^ (TABLES[table + (word >>> 24)] as number));
}

/** `seed` is the checksum of the preceding bytes, or 0. */
export function crc32(bytes: Uint8Array, seed = 0, lo = 0, hi = bytes.length): number {
	if (nativeCrc !== null && hi - lo >= NATIVE_CRC_BYTES_MIN) {
		return nativeCrc(hi - lo === bytes.length ? bytes : bytes.subarray(lo, hi), seed);
	}
	return updateCrc(TABLES, seed, bytes, lo, hi);
}
