/** Byte sizes and byte array functions: comparison, concatenation, copying, and hex IDs. */

export const MEBIBYTE = 2 ** 20;
export const EMPTY_BYTES = new Uint8Array(0);

const encoder = new TextEncoder();

/** Compares as unsigned bytes. Returns a negative number, 0 or a positive number. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
	const shared = Math.min(a.length, b.length);
	for (let i = 0; i < shared; i++) {
		const difference = (a[i] as number) - (b[i] as number);
		if (difference !== 0) {
			return difference;
		}
	}
	return a.length - b.length;
}

/** Compares a[lo, hi) with b without creating views. */
export function compareWithin(a: Uint8Array, lo: number, hi: number, b: Uint8Array): number {
	const shared = Math.min(hi - lo, b.length);
	for (let i = 0; i < shared; i++) {
		const difference = (a[lo + i] as number) - (b[i] as number);
		if (difference !== 0) {
			return difference;
		}
	}
	return hi - lo - b.length;
}

export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
	return a.length === b.length && compareBytes(a, b) === 0;
}

/** Compares the last byte of the prefix first, because neighboring keys usually differ near the end. */
export function beginsWith(bytes: Uint8Array, prefix: Uint8Array): boolean {
	if (bytes.length < prefix.length) {
		return false;
	}
	for (let i = prefix.length - 1; i >= 0; i--) {
		if (bytes[i] !== prefix[i]) {
			return false;
		}
	}
	return true;
}

export function concatBytes(parts: readonly Uint8Array[]): Uint8Array {
	let size = 0;
	for (const part of parts) {
		size += part.length;
	}
	const whole = new Uint8Array(size);
	let at = 0;
	for (const part of parts) {
		whole.set(part, at);
		at += part.length;
	}
	return whole;
}

/** Copies into a new ArrayBuffer, so the result keeps no other memory alive. */
export function copyBytes(bytes: Uint8Array): Uint8Array {
	return Uint8Array.prototype.slice.call(bytes);
}

/** Formats a 64-bit ID as etcd does: lowercase hex without padding. */
export function idToHex(id: bigint): string {
	return BigInt.asUintN(64, id).toString(16);
}

/** The inverse of `idToHex`. The text must be 1 to 16 lowercase hex digits. */
export function hexToId(text: string): bigint {
	return BigInt(`0x${text}`);
}

/** Orders names by their UTF-8 bytes, as Go does. JavaScript's UTF-16 order differs for surrogate pairs. */
export function byBytes(a: string, b: string): number {
	return compareBytes(encoder.encode(a), encoder.encode(b));
}

export function prependByte(first: number, rest: Uint8Array): Uint8Array {
	const bytes = new Uint8Array(1 + rest.length);
	bytes[0] = first;
	bytes.set(rest, 1);
	return bytes;
}
