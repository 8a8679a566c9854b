/**
 * CRC-32 as zlib has it. Of long inputs it is made by the processor's own multiplication, in half of zlib's time: that of a large value is
 * made when it is logged, when it is stored, and at each read.
 */

import { crc32 as crcOfShort } from 'node:zlib';
import { crc32 as crcOfLong } from '@node-rs/crc32';
import { crc32 as crcInPlace, NATIVE_CRC_BYTES_MIN } from '../base/crc32.ts';

/** Below, a call of a native package costs more than it gains. */
const LONG_BYTES = 8 * 2 ** 10;

type Crc32 = (bytes: Uint8Array, seed: number) => number;
let forLong: Crc32 | null = null;

/** seed: the sum of the bytes before these. */
export function crc32(bytes: Uint8Array, seed = 0): number {
	if (bytes.length < NATIVE_CRC_BYTES_MIN) {
		return crcInPlace(bytes, seed);
	}
	if (bytes.length < LONG_BYTES) {
		return crcOfShort(bytes, seed);
	}
	forLong ??= findForLong();
	return forLong(bytes, seed);
}

/** The bundle loads the package when it is first used. It has no part for some machines, and is not there where optional packages were left out. */
function findForLong(): Crc32 {
	try {
		return crcOfLong;
	} catch {
		return crcOfShort;
	}
}
