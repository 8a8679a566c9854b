/**
 * Writes JSON as bytes, and escapes strings exactly as Go's encoding/json does, because v2 clients compare bodies byte for byte. A Go string can
 * contain arbitrary bytes. Each byte that is not valid UTF-8 becomes the six characters \ufffd. A U+FFFD character in the input is not escaped.
 */
import { ByteArena } from '../../base/byte-arena.ts';
import { largeBytes } from '../../base/large-bytes.ts';

/** The size of the buffer that a writer keeps between results. It holds a piece of a large listing. Only the part that is used takes memory. */
const KEPT_BYTES = 2 ** 18;
const ARENA_BLOCK_BYTES = 2 ** 14;
const ESCAPE_BYTES_MAX = 6;
const ZERO = 0x30;
const SHORT_ESCAPES: Readonly<Record<string, string>> = { '"': '\\"', '\\': '\\\\', '\n': '\\n', '\r': '\\r', '\t': '\\t' };

/** Marks the bytes that are written unchanged. Unlike JSON.stringify, Go escapes the characters that are special in HTML. */
const IS_PLAIN = Uint8Array.from({ length: 256 }, (_, byte) => Number(byte >= 0x20 && byte < 0x80 && !'"\\<>&'.includes(String.fromCharCode(byte))));

const arena = new ByteArena(ARENA_BLOCK_BYTES);

export class JsonWriter {
	readonly #kept = largeBytes(KEPT_BYTES);
	#bytes = this.#kept;
	length = 0;

	/** Writes text that needs no escaping. */
	ascii(text: string): this {
		const bytes = this.#reserve(text.length);
		const at = this.length;
		for (let i = 0; i < text.length; i++) {
			bytes[at + i] = text.charCodeAt(i);
		}
		this.length = at + text.length;
		return this;
	}

	/** Writes an integer that is not negative. */
	unsigned(value: number): this {
		let digits = 1;
		for (let bound = 10; bound <= value; bound *= 10) {
			digits += 1;
		}
		const bytes = this.#reserve(digits);
		for (let at = this.length + digits - 1, left = value; at >= this.length; at--) {
			const rest = Math.floor(left / 10);
			bytes[at] = ZERO + (left - 10 * rest);
			left = rest;
		}
		this.length += digits;
		return this;
	}

	/** Writes a string in quotes. */
	string(text: Uint8Array): this {
		this.ascii('"');
		for (let at = this.#copyPlain(text, 0); at < text.length; at = this.#copyPlain(text, at)) {
			at += this.#writeCharacter(text, at);
		}
		return this.ascii('"');
	}

	/** Returns what has been written after `headBytes` bytes that the caller must fill, and empties the writer. */
	take(headBytes = 0): Uint8Array {
		const result = arena.takeToFill(headBytes + this.length);
		result.set(this.#bytes.subarray(0, this.length), headBytes);
		this.#bytes = this.#kept;
		this.length = 0;
		return result;
	}

	/** Returns the offset of the first byte at or after `from` that is not plain. */
	#copyPlain(text: Uint8Array, from: number): number {
		const bytes = this.#reserve(text.length - from + ESCAPE_BYTES_MAX);
		let to = this.length;
		let at = from;
		for (; at < text.length && IS_PLAIN[text[at] as number] === 1; at++) {
			bytes[to++] = text[at] as number;
		}
		this.length = to;
		return at;
	}

	/** Returns the number of bytes consumed. The Go version of etcd 3.4 has no short escapes for \b and \f. */
	#writeCharacter(text: Uint8Array, at: number): number {
		const first = text[at] as number;
		const length = characterBytes(text, at);
		if (length === 0) {
			this.ascii('\\ufffd');
		} else if (length === 1) {
			this.ascii(SHORT_ESCAPES[String.fromCharCode(first)] ?? `\\u${first.toString(16).padStart(4, '0')}`);
		} else if (first === 0xe2 && text[at + 1] === 0x80 && (text[at + 2] === 0xa8 || text[at + 2] === 0xa9)) {
			this.ascii(text[at + 2] === 0xa8 ? '\\u2028' : '\\u2029');
		} else {
			for (let i = 0; i < length; i++) {
				this.#bytes[this.length++] = text[at + i] as number;
			}
		}
		return Math.max(1, length);
	}

	#reserve(more: number): Uint8Array {
		if (this.length + more > this.#bytes.length) {
			const grown = largeBytes(2 * (this.length + more));
			grown.set(this.#bytes.subarray(0, this.length));
			this.#bytes = grown;
		}
		return this.#bytes;
	}
}

/** The writer of this thread. A function that uses it must call `take` before it returns. */
export const json = new JsonWriter();

const decoder = new TextDecoder();

export function goJsonString(bytes: Uint8Array): string {
	return decoder.decode(json.string(bytes).take());
}

/** Returns the length of the well-formed UTF-8 character at `at`, or 0 if there is none. */
function characterBytes(bytes: Uint8Array, at: number): number {
	const first = bytes[at] as number;
	if (first < 0x80) {
		return 1;
	}
	const length = first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
	if (first < 0xc2 || first > 0xf4 || at + length > bytes.length) {
		return 0;
	}
	// The range of the second byte excludes overlong forms, surrogates and code points above U+10FFFF (RFC 3629, section 4).
	let lo = first === 0xe0 ? 0xa0 : first === 0xf0 ? 0x90 : 0x80;
	let hi = first === 0xed ? 0x9f : first === 0xf4 ? 0x8f : 0xbf;
	for (let i = 1; i < length; i++) {
		const byte = bytes[at + i] as number;
		if (byte < lo || byte > hi) {
			return 0;
		}
		lo = 0x80;
		hi = 0xbf;
	}
	return length;
}
