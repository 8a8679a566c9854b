/** Keys and values as bytes, and their conversion to and from text. They are escaped only for display. The output is always text, never markup. */

/** A string with one character per byte, as `atob` returns it. Such strings sort, search and compare bytewise. */
export type Bytes = string;

/** Control characters, line separators, and format characters such as bidirectional marks. */
const INVISIBLE = /[\p{Cc}\p{Cf}\u2028\u2029]/gu;
const NOT_PRINTABLE_ASCII = /[^ -~]/g;
const ESCAPE = /\\x([0-9a-f]{2})/gi;
/** Keeps a leading byte order mark, which TextDecoder strips by default. */
const UTF8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
/** The number of arguments that every browser accepts in one call. */
const ARGUMENTS_MAX = 8_192;

export function toArray(bytes: Bytes): Uint8Array {
	const array = new Uint8Array(bytes.length);
	for (let at = 0; at < bytes.length; at++) {
		array[at] = bytes.charCodeAt(at);
	}
	return array;
}

export function fromArray(array: Uint8Array): Bytes {
	let bytes = '';
	for (let at = 0; at < array.length; at += ARGUMENTS_MAX) {
		bytes += String.fromCharCode(...array.subarray(at, at + ARGUMENTS_MAX));
	}
	return bytes;
}

export function fromBase64(text: string): Uint8Array {
	return toArray(atob(text));
}

export function toBase64(array: Uint8Array): string {
	return btoa(fromArray(array));
}

export function fromText(text: string): Bytes {
	return fromArray(new TextEncoder().encode(text));
}

/** Returns null unless the bytes are valid UTF-8. */
export function toText(bytes: Bytes): string | null {
	try {
		return UTF8.decode(toArray(bytes));
	} catch {
		return null;
	}
}

/** Writes invisible characters as \xNN, except those in `kept`. If the bytes are not UTF-8, all but printable ASCII are written that way. */
export function showEscaped(bytes: Bytes, kept = ''): string {
	const text = toText(bytes);
	return text === null
		? bytes.replace(NOT_PRINTABLE_ASCII, (byte) => (kept.includes(byte) ? byte : escapesOf(byte)))
		: text.replace(INVISIBLE, (character) => (kept.includes(character) ? character : escapesOf(fromText(character))));
}

/** Different keys get different names: a backslash is escaped too where it would be read as the start of an escape. */
export function showName(key: Bytes): string {
	return showEscaped(key.replace(ESCAPE, (literal) => escapesOf('\\') + literal.slice(1)));
}

/** The inverse of `showName`, for what the user types or pastes. */
export function parseName(typed: string): Bytes {
	return fromText(typed).replace(ESCAPE, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
}

/** Like `showName`, for a key in base64. */
export function showText(base64: string): string {
	return showName(atob(base64));
}

/** For bytes that may have been cut within a character: drops the last character unless it is ASCII, so that the rest is still UTF-8. */
export function withoutLastCharacter(bytes: Bytes): Bytes {
	return bytes.replace(/[\xc0-\xff][\x80-\xbf]{0,3}$/, '');
}

export function hexOf(byte: Bytes): string {
	return byte.charCodeAt(0).toString(16).padStart(2, '0');
}

function escapesOf(bytes: Bytes): string {
	return [...bytes].map((byte) => `\\x${hexOf(byte)}`).join('');
}

/** Returns the key up to and including its last slash. */
export function folderOf(key: Bytes): Bytes {
	return key.slice(0, key.lastIndexOf('/') + 1);
}
