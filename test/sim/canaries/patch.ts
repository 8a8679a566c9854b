/** Applies a planted bug to the text of its source file. */
import type { Patch } from './bug.ts';

/** Any whitespace matches any other, so that a change of indentation does not affect a canary. */
export function patchSource(text: string, { name, file, find, replace }: Patch): string {
	const words = find.trim().split(/\s+/);
	const parts = text.split(new RegExp(words.map((word) => RegExp.escape(word)).join('\\s+')));
	if (parts.length !== 2) {
		throw new Error(`canary ${name}: the text to replace must occur exactly once in ${file}, but occurs ${parts.length - 1} times`);
	}
	return parts.join(replace);
}
