/** Preserves line endings across an edit. A browser's textarea normalizes them to \n, so the original ending is restored on save. */

export type LineEnd = '\n' | '\r\n';

const ENDS = /\r\n|\r|\n/g;

/** Returns the line ending that the text uses. Returns null for mixed endings or a lone \r, which cannot be restored after an edit. */
export function lineEndOf(text: string): LineEnd | null {
	const [end = '\n', ...others] = new Set(text.match(ENDS));
	return others.length === 0 && (end === '\n' || end === '\r\n') ? end : null;
}

export function withLineEnd(typed: string, end: LineEnd): string {
	return typed.replaceAll(ENDS, end);
}
