/** The two forms in which etcdctl prints arbitrary bytes: Go's quoting (%q) and hex escapes. Also parses the quoted form. */
import { rawText, validLength } from './raw-text.ts';

const ESCAPED = new Map([
	['\x07', '\\a'],
	['\b', '\\b'],
	['\f', '\\f'],
	['\n', '\\n'],
	['\r', '\\r'],
	['\t', '\\t'],
	['\v', '\\v'],
	['"', '\\"'],
	['\\', '\\\\'],
]);
const NAMED = new Map([...ESCAPED].map(([character, written]) => [written.slice(1), character]));
const PRINTABLE = /^[\p{L}\p{M}\p{N}\p{P}\p{S} ]$/u;
const NEEDS_NO_ESCAPE = /^[ !#-[\]-~]*$/;
const ESCAPE = /\\(?:x([0-9a-fA-F]{2})|([0-7]{3})|u([0-9a-fA-F]{4})|U([0-9a-fA-F]{8})|([abfnrtv\\"']))/y;

export function quoted(value: string | Uint8Array): string {
	const bytes = typeof value === 'string' ? Buffer.from(value) : Buffer.from(value.buffer, value.byteOffset, value.byteLength);
	const text = bytes.toString('utf8');
	if (NEEDS_NO_ESCAPE.test(text)) {
		return `"${text}"`;
	}
	let result = '';
	for (let at = 0; at < bytes.length;) {
		const length = validLength(bytes, at);
		result += length === 0 ? hex('\\x', bytes[at] ?? 0, 2) : escapeCharacter(bytes.toString('utf8', at, at + length));
		at += Math.max(length, 1);
	}
	return `"${result}"`;
}

/** Returns null unless `text` is one complete quoted string. Backquoted strings have no escapes. */
export function unquoted(text: string): string | null {
	const inner = text.slice(1, -1);
	if (/^`[^`]*`$/.test(text)) {
		return inner;
	}
	if (text.length < 2 || !text.startsWith('"') || !text.endsWith('"')) {
		return null;
	}
	const parts: Buffer[] = [];
	for (let at = 0; at < inner.length;) {
		const next = inner.indexOf('\\', at);
		const literal = inner.slice(at, next === -1 ? inner.length : next);
		if (literal.includes('"')) {
			return null;
		}
		parts.push(Buffer.from(literal));
		at += literal.length;
		if (next !== -1) {
			ESCAPE.lastIndex = at;
			const found = ESCAPE.exec(inner);
			if (found === null) {
				return null;
			}
			parts.push(decodeEscape(found));
			at = ESCAPE.lastIndex;
		}
	}
	return rawText(Buffer.concat(parts));
}

/** Formats bytes as hex escapes, such as \x61\x62. */
export function hexBytes(bytes: Uint8Array): string {
	const digits = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('hex');
	return digits.replace(/../g, '\\x$&');
}

function decodeEscape([, byte, octal, short, long, name]: RegExpExecArray): Buffer {
	if (byte !== undefined || octal !== undefined) {
		return Buffer.from([byte === undefined ? Number.parseInt(octal ?? '', 8) : Number.parseInt(byte, 16)]);
	}
	const code = short ?? long;
	return Buffer.from(
		code === undefined ? (NAMED.get(name ?? '') ?? name ?? '') : String.fromCodePoint(Math.min(Number.parseInt(code, 16), 0x10ffff)),
	);
}

function escapeCharacter(character: string): string {
	const code = character.codePointAt(0) ?? 0;
	return (
		ESCAPED.get(character) ??
		(PRINTABLE.test(character) ? character : code < 0x80 ? hex('\\x', code, 2) : code < 0x10000 ? hex('\\u', code, 4) : hex('\\U', code, 8))
	);
}

function hex(prefix: string, code: number, digits: number): string {
	return prefix + code.toString(16).padStart(digits, '0');
}
