/** Big-endian 48-bit unsigned integers, for stored revisions, indexes and terms. At 100,000 revisions per second, 48 bits last 89 years. */
import { assert } from './assert.ts';

export const UINT48_BYTES = 6;
export const UINT48_MAX = 2 ** 48 - 1;
/** The largest integer that V8 stores without a heap allocation. Values up to this take a fast path. */
const SMALL_MAX = 2 ** 31 - 1;

export function writeUint48(bytes: Uint8Array, at: number, value: number): void {
	assert(value >= 0 && value <= UINT48_MAX, () => `not a 48-bit number: ${value}`);
	const high = value <= SMALL_MAX ? 0 : Math.floor(value / 2 ** 32);
	bytes[at] = high >>> 8;
	bytes[at + 1] = high;
	bytes[at + 2] = value >>> 24;
	bytes[at + 3] = value >>> 16;
	bytes[at + 4] = value >>> 8;
	bytes[at + 5] = value;
}

export function readUint48(bytes: Uint8Array, at: number): number {
	const high = ((bytes[at] as number) << 8) | (bytes[at + 1] as number);
	const low = readUint32(bytes, at + 2);
	return high === 0 ? low : high * 2 ** 32 + low;
}

/** Like `writeUint48`, but faster. For callers that already have a DataView. */
export function setUint48(view: DataView, at: number, value: number): void {
	assert(value >= 0 && value <= UINT48_MAX, () => `not a 48-bit number: ${value}`);
	view.setUint16(at, value <= SMALL_MAX ? 0 : Math.floor(value / 2 ** 32));
	view.setUint32(at + 2, value);
}

export function getUint48(view: DataView, at: number): number {
	const high = view.getUint16(at);
	const low = view.getUint32(at + 2);
	return high === 0 ? low : high * 2 ** 32 + low;
}

export function writeUint32(bytes: Uint8Array, at: number, value: number): void {
	bytes[at] = value >>> 24;
	bytes[at + 1] = value >>> 16;
	bytes[at + 2] = value >>> 8;
	bytes[at + 3] = value;
}

export function readUint32(bytes: Uint8Array, at: number): number {
	return (((bytes[at] as number) << 24) | ((bytes[at + 1] as number) << 16) | ((bytes[at + 2] as number) << 8) | (bytes[at + 3] as number)) >>> 0;
}

export function uint32Bytes(value: number): Uint8Array {
	const bytes = new Uint8Array(4);
	writeUint32(bytes, 0, value);
	return bytes;
}

export function uint48Bytes(value: number): Uint8Array {
	const bytes = new Uint8Array(UINT48_BYTES);
	writeUint48(bytes, 0, value);
	return bytes;
}
