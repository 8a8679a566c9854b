/**
 * Escapes strings exactly as Go's encoding/json does, because v2 clients compare bodies byte for byte. A Go string can contain arbitrary bytes. Each
 * byte that is not valid UTF-8 becomes the six characters \ufffd. A U+FFFD character in the input is not escaped.
 */
import { decodeUtf8 } from '../../base/text-encoding.ts';

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const BAD_BYTE = '\\ufffd';

export function goJsonString(bytes: Uint8Array): string {
	return `"${goJsonEscape(bytes)}"`;
}

/** Escapes without adding quotes. Parts of a string can be escaped separately if it is split at an ASCII character. */
export function goJsonEscape(bytes: Uint8Array): string {
	const text = decodeUtf8(bytes);
	return text === null ? escapeInvalidUtf8(bytes) : escapeText(text);
}

// Unlike JSON.stringify, Go escapes these characters. The Go version of etcd 3.4 also writes \b and \f as \u0008 and \u000c.
const GO_ESCAPES: Readonly<Record<string, string>> = {
	'\\b': '\\u0008',
	'\\f': '\\u000c',
	'<': '\\u003c',
	'>': '\\u003e',
	'&': '\\u0026',
	'\u2028': '\\u2028',
	'\u2029': '\\u2029',
};

/** Matches printable ASCII that needs no escaping, as in most names and values. */
const NEEDS_NO_ESCAPE = /^[ !#-%'-;=?-[\]-~]*$/;

function escapeText(text: string): string {
	if (NEEDS_NO_ESCAPE.test(text)) {
		return text;
	}
	// An escaped backslash is matched too, so that a "b" after it is left alone.
	return JSON.stringify(text)
		.slice(1, -1)
		.replace(/\\[\\bf]|[<>&\u2028\u2029]/g, (match) => GO_ESCAPES[match] ?? match);
}

/** Escapes the runs of valid characters between invalid bytes. */
function escapeInvalidUtf8(bytes: Uint8Array): string {
	const parts: string[] = [];
	let start = 0;
	for (let at = 0; at < bytes.length; ) {
		const length = characterBytes(bytes, at);
		if (length === 0) {
			parts.push(escapeText(decoder.decode(bytes.subarray(start, at))), BAD_BYTE);
			at++;
			start = at;
		} else {
			at += length;
		}
	}
	parts.push(escapeText(decoder.decode(bytes.subarray(start))));
	return parts.join('');
}

/** Returns the length of the well-formed UTF-8 character at `at`, or 0 if there is none. */
function characterBytes(bytes: Uint8Array, at: number): number {
	const first = bytes[at] as number;
	if (first < 0x80) {
		return 1;
	}
	if (first < 0xc2 || first > 0xf4) {
		return 0;
	}
	const length = first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
	return isWellFormed(bytes.subarray(at, at + length), length) ? length : 0;
}

/** The range of the second byte excludes overlong forms, surrogates and code points above U+10FFFF (RFC 3629, section 4). */
function isWellFormed(character: Uint8Array, length: number): boolean {
	if (character.length < length) {
		return false;
	}
	const first = character[0] as number;
	const second = character[1] as number;
	const lo = first === 0xe0 ? 0xa0 : first === 0xf0 ? 0x90 : 0x80;
	const hi = first === 0xed ? 0x9f : first === 0xf4 ? 0x8f : 0xbf;
	return second >= lo && second <= hi && character.subarray(2).every((byte) => byte >= 0x80 && byte <= 0xbf);
}
