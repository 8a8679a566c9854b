/** Protobuf varints: sizes, writing, reading. For the few messages that are written by hand because they are hot (stored key-values, responses). */
import { assert } from './assert.ts';

const TWO_7 = 2 ** 7;
const TWO_28 = 2 ** 28;

/** Bytes that a natural number takes. */
export function varintSize(value: number): number {
	let size = 1;
	for (let rest = value; rest >= TWO_7; rest = Math.floor(rest / TWO_7)) {
		size++;
	}
	return size;
}

/** Writes a natural number and returns the offset behind it. */
export function writeVarint(bytes: Uint8Array, at: number, value: number): number {
	let rest = value;
	let end = at;
	// Beyond 2^31 the shifts below would lose bits.
	while (rest >= TWO_28) {
		bytes[end++] = (rest % TWO_7) | 0x80;
		rest = Math.floor(rest / TWO_7);
	}
	while (rest >= TWO_7) {
		bytes[end++] = (rest & 0x7f) | 0x80;
		rest >>>= 7;
	}
	bytes[end++] = rest;
	return end;
}

/** An int64 as two numbers, since each operation on a bigint allocates. */
const int64 = new DataView(new ArrayBuffer(8));

/** Of an int64, which protobuf writes as ten bytes when it is negative. */
export function varint64Size(value: bigint): number {
	int64.setBigInt64(0, value);
	const high = int64.getUint32(0);
	return high === 0 ? varintSize(int64.getUint32(4)) : Math.ceil((64 - Math.clz32(high)) / 7);
}

export function writeVarint64(bytes: Uint8Array, at: number, value: bigint): number {
	int64.setBigInt64(0, value);
	let high = int64.getUint32(0);
	let low = int64.getUint32(4);
	let end = at;
	for (; high !== 0; high >>>= 7) {
		bytes[end++] = (low & 0x7f) | 0x80;
		low = ((low >>> 7) | (high << 25)) >>> 0;
	}
	return writeVarint(bytes, end, low);
}

/** Reads varints one after the other out of bytes that this program has written itself. */
export class VarintReader {
	readonly #bytes: Uint8Array;
	at: number;

	constructor(bytes: Uint8Array, at: number) {
		this.#bytes = bytes;
		this.at = at;
	}

	/** A natural number up to 2^53 - 1. */
	next(): number {
		let value = 0;
		let scale = 1;
		for (;;) {
			const byte = this.#byte();
			value += (byte & 0x7f) * scale;
			if (byte < 0x80) {
				assert(Number.isSafeInteger(value), 'a varint is beyond 2^53');
				return value;
			}
			scale *= TWO_7;
		}
	}

	/** An int64. */
	next64(): bigint {
		let value = 0n;
		for (let shift = 0n; ; shift += 7n) {
			const byte = this.#byte();
			value |= BigInt(byte & 0x7f) << shift;
			if (byte < 0x80) {
				return BigInt.asIntN(64, value);
			}
			assert(shift < 63n, 'a varint has more than ten bytes');
		}
	}

	#byte(): number {
		const byte = this.#bytes[this.at++];
		assert(byte !== undefined, 'a varint ends beyond its bytes');
		return byte;
	}
}
