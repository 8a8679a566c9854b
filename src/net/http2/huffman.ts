/** Decodes Huffman-encoded HPACK strings. Never throws, even for invalid input. */
import { CODE_BITS_MAX, CODES_BY_LENGTH, END_SYMBOL } from './huffman-codes.ts';

const SHORT_BITS = 8;
/** Maps the next 8 input bits to `symbol * 16 + length`, or to 0 if the code is longer than 8 bits. Longer codes are rare in headers. */
const SHORT_CODES: Uint16Array = (() => {
	const table = new Uint16Array(2 ** SHORT_BITS);
	for (let bits = 1; bits <= SHORT_BITS; bits++) {
		const { first, symbols } = CODES_BY_LENGTH[bits] ?? { first: 0, symbols: [] };
		const copies = 2 ** (SHORT_BITS - bits);
		for (const [i, symbol] of symbols.entries()) {
			table.fill(symbol * 16 + bits, (first + i) * copies, (first + i + 1) * copies);
		}
	}
	return table;
})();

/** Returns bytes[lo, hi) as a Latin-1 string, or null if the encoding is invalid. */
export function decodeHuffman(bytes: Uint8Array, lo: number, hi: number): string | null {
	const end = 8 * hi;
	let text = '';
	for (let at = 8 * lo; at < end;) {
		const short = SHORT_CODES[peekByte(bytes, at, hi)] as number;
		if (short !== 0 && at + (short & 15) <= end) {
			text += String.fromCharCode(short >> 4);
			at += short & 15;
			continue;
		}
		if (isPadding(bytes, at, end)) {
			return text;
		}
		const long = decodeLong(bytes, at, end);
		if (long === null) {
			return null;
		}
		text += String.fromCharCode(long.symbol);
		at += long.bits;
	}
	return text;
}

/** Decodes a code of any length at a bit offset. */
function decodeLong(bytes: Uint8Array, at: number, end: number): { readonly symbol: number; readonly bits: number } | null {
	let code = 0;
	const bitsMax = Math.min(CODE_BITS_MAX, end - at);
	for (let bits = 1; bits <= bitsMax; bits++) {
		const bit = at + bits - 1;
		code = code * 2 + (((bytes[bit >> 3] as number) >> (7 - (bit & 7))) & 1);
		const codes = CODES_BY_LENGTH[bits];
		const symbol = codes?.symbols[code - codes.first];
		if (symbol !== undefined) {
			return symbol === END_SYMBOL ? null : { symbol, bits };
		}
	}
	return null;
}

/** True if fewer than 8 bits are left and all of them are ones (RFC 7541, 5.2). */
function isPadding(bytes: Uint8Array, at: number, end: number): boolean {
	const ones = 2 ** (end - at) - 1;
	return end - at < 8 && ((bytes[at >> 3] as number) & ones) === ones;
}

/** Returns the 8 bits at a bit offset. Bits past the end are ones, like the padding. */
function peekByte(bytes: Uint8Array, at: number, hi: number): number {
	const i = at >> 3;
	const next = i + 1 < hi ? (bytes[i + 1] as number) : 0xff;
	return ((((bytes[i] as number) << 8) | next) >> (8 - (at & 7))) & 0xff;
}
