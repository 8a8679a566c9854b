/** The value of a flag, a variable or a key of the configuration file, from its text. Null: the text is no such value. Ranges are for the caller. */
import { parseDuration } from '../duration.ts';

const TRUE = ['1', 't', 'true', 'y', 'yes', 'on'];
const FALSE = ['0', 'f', 'false', 'n', 'no', 'off'];
const INTEGER = /^([+-]?)(0x(?:_?[0-9a-f])+|0o(?:_?[0-7])+|0b(?:_?[01])+|\d(?:_?\d)*)$/i;
/** 64 binary digits with an underscore before each, a prefix and a sign. */
const INTEGER_CHARACTERS_MAX = 131;

/** The spellings of Go and of YAML 1.1, in any case. */
export function parseBoolean(text: string): boolean | null {
	const word = text.trim().toLowerCase();
	return TRUE.includes(word) ? true : FALSE.includes(word) ? false : null;
}

/** Go's notation: a sign, the prefixes 0x, 0o and 0b, underscores between digits. Unlike in Go, a leading 0 does not make a number octal. */
export function parseWholeNumber(text: string): bigint | null {
	const [, sign, digits] = (text.length <= INTEGER_CHARACTERS_MAX ? INTEGER.exec(text.trim()) : null) ?? [];
	if (digits === undefined) {
		return null;
	}
	const magnitude = BigInt(digits.replaceAll('_', ''));
	return sign === '-' ? -magnitude : magnitude;
}

/** In milliseconds, from Go's notation: 1m30s, -5s. */
export function parseSignedDuration(text: string): number | null {
	const trimmed = text.trim();
	const milliseconds = parseDuration(trimmed.replace(/^[+-]/, ''));
	return milliseconds === null || !trimmed.startsWith('-') ? milliseconds : 0 - milliseconds;
}
