/** CRC-32C (Castagnoli). Only where etcd's HashKV asks for it; own records use crc32.ts. */
import { type Crc32, makeCrcShift, makeCrcTables, NATIVE_CRC_BYTES_MIN, updateCrc } from './crc32.ts';

const POLYNOMIAL = 0x82f63b78;
const TABLES = makeCrcTables(POLYNOMIAL);
const shift = makeCrcShift(POLYNOMIAL);

let crcOfLong: Crc32 | null = null;

/** Once, as a thread begins: long inputs go to a native implementation. */
export function useCrc32cOfLong(implementation: Crc32): void {
	crcOfLong = implementation;
}

/** seed: the sum of the bytes before these, or 0. */
export function crc32c(bytes: Uint8Array, seed = 0, lo = 0, hi = bytes.length): number {
	if (crcOfLong !== null && hi - lo >= NATIVE_CRC_BYTES_MIN) {
		return crcOfLong(hi - lo === bytes.length ? bytes : bytes.subarray(lo, hi), seed);
	}
	return updateCrc(TABLES, seed, bytes, lo, hi);
}

/** Without native code. */
export function crc32cInPlace(bytes: Uint8Array, seed: number): number {
	return updateCrc(TABLES, seed, bytes, 0, bytes.length);
}

/** The sum of two pieces one after the other, from the sum of each and how long the second is. */
export function joinCrc32c(first: number, second: number, secondBytes: number): number {
	return (shift(first, secondBytes) ^ second) >>> 0;
}
