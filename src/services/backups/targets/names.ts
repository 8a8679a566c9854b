/** Validates object names, so that every name works in both directories and buckets, and cannot refer to a path outside the backup target. */
import { TargetError } from './error.ts';

const PART = /^[A-Za-z0-9_-][A-Za-z0-9._-]*$/;
const NAME_CHARACTERS_MAX = 512;

export function checkName(name: string): void {
	if (name.length > NAME_CHARACTERS_MAX || !name.split('/').every((part) => PART.test(part))) {
		const rule = `must have at most ${NAME_CHARACTERS_MAX} characters from A-Z a-z 0-9 . _ -, with / between folders, and no part may start with a dot`;
		throw new TargetError('missing', `${JSON.stringify(name)}: a backup name ${rule}`);
	}
}

/** An empty `folder` matches every name. */
export function isBelow(folder: string, name: string): boolean {
	return folder === '' || name.startsWith(`${folder}/`);
}

export function sortedByName<Entry extends { readonly name: string }>(entries: readonly Entry[]): readonly Entry[] {
	return entries.toSorted((a, b) => (a.name < b.name ? -1 : 1));
}
