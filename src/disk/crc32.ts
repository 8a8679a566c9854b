/**
 * CRC-32 as zlib has it. Of long inputs it is made by the processor's own multiplication, in half of zlib's time: that of a large value is
 * needed when it is logged, when it is stored, and at each read. The first two share the sum of most of its request.
 */

import { crc32 as crcOfShort } from 'node:zlib';
import { crc32 as crcOfLong } from '@node-rs/crc32';
import { type Crc32, crc32 as crcInPlace, NATIVE_CRC_BYTES_MIN } from '../base/crc32.ts';
import { finalPlaceIn } from '../base/head-room.ts';
import { sumAround } from '../base/summed-piece.ts';

/** Below, a call of a native package costs more than it gains. */
const LONG_BYTES = 8 * 2 ** 10;
/** Of a request, so much at each end is not its middle: a put has its key and its lease there. */
const EDGE_BYTES = 2 * 2 ** 10;

let forLong: Crc32 | null = null;
/** By the memory of the request. */
const sumsOfMiddles = new WeakMap<ArrayBufferLike, number>();

/** seed: the sum of the bytes before these. */
export function crc32(bytes: Uint8Array, seed = 0): number {
	if (bytes.length < NATIVE_CRC_BYTES_MIN) {
		return crcInPlace(bytes, seed);
	}
	if (bytes.length < LONG_BYTES) {
		return crcOfShort(bytes, seed);
	}
	forLong ??= findForLong();
	return sumAroundMiddle(bytes, seed, forLong) ?? forLong(bytes, seed);
}

/** null: the bytes do not hold the middle of a large request. */
function sumAroundMiddle(bytes: Uint8Array, seed: number, sumOf: Crc32): number | null {
	const place = finalPlaceIn(bytes.buffer);
	if (place === null) {
		return null;
	}
	const lo = place.lo + EDGE_BYTES - bytes.byteOffset;
	const hi = place.hi - EDGE_BYTES - bytes.byteOffset;
	if (lo < 0 || hi > bytes.length) {
		return null;
	}
	const sum = sumsOfMiddles.get(bytes.buffer) ?? sumOf(bytes.subarray(lo, hi), 0);
	sumsOfMiddles.set(bytes.buffer, sum);
	return sumAround(bytes, 0, seed, sumOf, [{ lo, hi, seed: 0, sum }]);
}

/** The bundle loads the package when it is first used. It has no part for some machines, and is not there where optional packages were left out. */
function findForLong(): Crc32 {
	try {
		return crcOfLong;
	} catch {
		return crcOfShort;
	}
}
