/** CRC-32C (Castagnoli). Only where etcd's HashKV asks for it; own records use crc32.ts. */
import { makeCrcShift, makeCrcTables, updateCrc } from './crc32.ts';

const POLYNOMIAL = 0x82f63b78;
const TABLES = makeCrcTables(POLYNOMIAL);
const shift = makeCrcShift(POLYNOMIAL);

/** seed: the sum of the bytes before these, or 0. */
export function crc32c(bytes: Uint8Array, seed = 0, lo = 0, hi = bytes.length): number {
	return updateCrc(TABLES, seed, bytes, lo, hi);
}

/** The sum of two pieces one after the other, from the sum of each and how long the second is. */
export function joinCrc32c(first: number, second: number, secondBytes: number): number {
	return (shift(first, secondBytes) ^ second) >>> 0;
}
