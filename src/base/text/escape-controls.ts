/** Escapes the characters with which a user's text could move a terminal's cursor, or hide or reorder the text around it. */

/** Control characters, Unicode line separators and bidirectional marks. */
const CONTROLS = /[\p{Cc}\u2028\u2029\u200e\u200f\u202a-\u202e\u2066-\u2069\ufeff]/gu;
const SHORT: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t', '\0': '\\0' };

export function escapeControls(text: string): string {
	return text.replace(CONTROLS, (character) => SHORT[character] ?? `\\u{${(character.codePointAt(0) ?? 0).toString(16)}}`);
}
