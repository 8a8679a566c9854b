/** Formats bytes for terminals and JSON, and fits text to a width. Escapes control characters, so that data cannot move the cursor or hide text. */
import { escapeControls } from '../../base/text/escape-controls.ts';
import { bytesAsText, decodeUtf8 } from '../../base/text-encoding.ts';

export { escapeControls };

/** Text, or base64 if the bytes are not valid UTF-8. The JSON gateway uses the same form with ?encoding=utf8. */
export type JsonBytes = string | { readonly base64: string };

const WIDE = /[\p{Script=Han}\p{Script=Hiragana}\p{Script=Katakana}\p{Script=Hangul}\p{Emoji_Presentation}\u3000-\u303f\uff01-\uff60]/u;
const ZERO_WIDTH = /\p{M}|\u200d/u;

export function showBytes(bytes: Uint8Array): string {
	return escapeControls(bytesAsText(bytes));
}

export function toJsonBytes(bytes: Uint8Array): JsonBytes {
	return decodeUtf8(bytes) ?? { base64: Buffer.from(bytes).toString('base64') };
}

/** The display width in terminal columns. Wide characters take two. */
export function columnsOf(text: string): number {
	let columns = 0;
	for (const character of text) {
		columns += WIDE.test(character) ? 2 : ZERO_WIDTH.test(character) ? 0 : 1;
	}
	return columns;
}

/** Truncates the text with an ellipsis if it is wider than `columns`. */
export function truncateTo(text: string, columns: number): string {
	// A character takes at most two columns, so a short string need not be measured.
	if (text.length * 2 <= columns || columnsOf(text) <= columns) {
		return text;
	}
	let available = Math.max(0, columns - 1);
	let end = 0;
	for (const character of text) {
		available -= columnsOf(character);
		if (available < 0) {
			break;
		}
		end += character.length;
	}
	return `${text.slice(0, end)}…`;
}

export function padTo(text: string, columns: number): string {
	return text + ' '.repeat(Math.max(0, columns - columnsOf(text)));
}
