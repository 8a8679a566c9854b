/** The definition of a command-line flag. */
import type { FlagTable } from './parse.ts';
import { suggestion } from './suggestions.ts';

/** `strings` is a comma-separated list, or a repeated flag. `duration` uses Go's notation, such as 1m30s. `size` is in bytes, or has a unit. */
export type FlagType = 'bool' | 'string' | 'strings' | 'int' | 'uint' | 'size' | 'duration';

export interface Flag {
	readonly name: string;
	readonly short?: string;
	readonly type: FlagType;
	/** The default value, in command-line syntax. If omitted, the default is false, 0 or empty. */
	readonly default?: string;
	/** The default to show in the help, for a flag whose actual default is computed. */
	readonly shownDefault?: string;
	/** The inclusive bounds of an integer. */
	readonly range?: readonly [number, number];
	readonly help: string;
	/** Set for an etcdctl or etcdutl flag that has no effect in quorate. The text gives the reason, and is printed as a warning if the flag is used. */
	readonly ignored?: string;
	/** Candidates for shell completion. */
	readonly values?: readonly string[];
}

export const HELP_FLAG: Flag = { name: 'help', short: 'h', type: 'bool', help: 'help for this command' };

/** Builds the parser's lookup table. If two flags have the same name, the first wins. */
export function tableOf<Row extends Flag>(flags: readonly Row[]): FlagTable<Row> {
	return {
		byName: (given) => flags.find(({ name }) => name === given) ?? null,
		byLetter: (letter) => flags.find(({ short }) => short === letter) ?? null,
		isBoolean: ({ type }) => type === 'bool',
	};
}

/** Returns the text that an error about an unknown flag appends to it, which may be empty. */
export function flagSuggestion(given: string, flags: readonly Flag[]): string {
	const names = flags.map(({ name }) => name);
	return suggestion(given, names, '--');
}

/** Defines an etcdctl or etcdutl flag that is accepted but has no effect. */
export function ignoredFlag(name: string, type: FlagType, why: string): Flag {
	return { name, type, help: `ignored: ${why}`, ignored: why };
}
