/** Compares two texts by line. This is the only importer of the `diff` package. */
import { diffArrays } from 'diff';

export { applyPatch, parsePatch } from 'diff';

export interface DiffLine {
	readonly kind: 'same' | 'added' | 'removed';
	readonly text: string;
}

/** The search takes quadratic time for long texts with many changes, and blocks the page or the command. */
const TIMEOUT_MILLISECONDS = 250;

/** After the timeout, all old lines are shown as removed and all new ones as added. */
export function diffLines(before: string, after: string): readonly DiffLine[] {
	const [a, b] = [before.split('\n'), after.split('\n')];
	const changes = diffArrays(a, b, { timeout: TIMEOUT_MILLISECONDS });
	if (changes === undefined) {
		return [...linesOf('removed', a), ...linesOf('added', b)];
	}
	return changes.flatMap(({ added, removed, value }) => linesOf(added ? 'added' : removed ? 'removed' : 'same', value));
}

function linesOf(kind: DiffLine['kind'], texts: readonly string[]): readonly DiffLine[] {
	return texts.map((text) => ({ kind, text }));
}
