/** Finds the command, flag or key that a user probably meant. */

/** A short name allows only one edit, because two would turn it into an unrelated name. */
const CHARACTERS_PER_EDIT = 4;
const EDITS_MAX = 3;
const PREFIX_CHARACTERS_MIN = 3;

/** Returns the most similar name, or else the only name that starts with `given`. Returns null if there is neither, or if `given` is a name. */
function closestName(given: string, names: readonly string[]): string | null {
	if (names.includes(given)) {
		return null;
	}
	const typed = given.toLowerCase().replaceAll('_', '-');
	const editsMax = Math.min(EDITS_MAX, Math.max(1, Math.floor(typed.length / CHARACTERS_PER_EDIT)));
	const [closest] = names
		.filter((name) => Math.abs(name.length - typed.length) <= editsMax)
		.map((name) => ({ name, edits: editDistance(name, typed) }))
		.sort((a, b) => a.edits - b.edits);
	if (closest !== undefined && closest.edits <= editsMax) {
		return closest.name;
	}
	const [completion = null, ...others] = names.filter((name) => name.startsWith(typed));
	return typed.length >= PREFIX_CHARACTERS_MIN && others.length === 0 ? completion : null;
}

/** Returns a text such as " (did you mean --name?)" for an error message, or an empty string. */
export function suggestion(given: string, names: readonly string[], dashes: '' | '--' = ''): string {
	const name = closestName(given, names);
	return name === null ? '' : ` (did you mean ${dashes}${name}?)`;
}

/** Counts the insertions, deletions, replacements and swaps of adjacent characters that turn one text into the other. */
export function editDistance(a: string, b: string): number {
	let twoRowsAbove: readonly number[] = [];
	let rowAbove = Array.from({ length: b.length + 1 }, (_, j) => j);
	for (let i = 1; i <= a.length; i++) {
		const row = [i];
		for (let j = 1; j <= b.length; j++) {
			const deletion = (rowAbove[j] ?? 0) + 1;
			const insertion = (row[j - 1] ?? 0) + 1;
			const replacement = (rowAbove[j - 1] ?? 0) + (a[i - 1] === b[j - 1] ? 0 : 1);
			const isSwapped = a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1];
			const swap = isSwapped ? (twoRowsAbove[j - 2] ?? 0) + 1 : Number.POSITIVE_INFINITY;
			row.push(Math.min(deletion, insertion, replacement, swap));
		}
		twoRowsAbove = rowAbove;
		rowAbove = row;
	}
	return rowAbove[b.length] ?? 0;
}
