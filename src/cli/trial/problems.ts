/** What each check of a trial contributes to the report. */

export interface Problems {
	readonly blockers: readonly string[];
	readonly warnings: readonly string[];
	readonly unchecked: readonly string[];
}

export function combine(...parts: readonly Partial<Problems>[]): Problems {
	const all = (field: keyof Problems): readonly string[] => parts.flatMap((part) => part[field] ?? []);
	return { blockers: all('blockers'), warnings: all('warnings'), unchecked: all('unchecked') };
}
