/** Finds metrics in the source code, because a scrape lacks those of other programs, and those that exist only in some states of a member. */
import assert from 'node:assert/strict';
import { sourceFiles } from '../source-tree.ts';

export interface Described {
	readonly name: string;
	readonly type: string;
	readonly help: string;
}

/** A call with a literal name, whose help text is a literal or a variable. */
const DECLARATION = /\b(?<type>counter|gauge|histogram)\(\s*'(?<name>\w+)',\s*(?:(?<quote>['"])(?<help>.*?)\k<quote>|(?<variable>\w+)),/g;

/** Returns the metrics that these folders declare, except for those with the `known` names. */
export function declaredMetrics(folders: readonly string[], known: readonly string[] = []): readonly Described[] {
	const found = new Map<string, Described>();
	for (const { path, withoutComments } of sourceFiles(...folders)) {
		for (const { groups = {} } of withoutComments.matchAll(DECLARATION)) {
			const { name = '', type = '', variable } = groups;
			if (!known.includes(name)) {
				const help = groups.help ?? new RegExp(`const ${variable} =\\s*'(.*)';`).exec(withoutComments)?.[1];
				assert.ok(help, `${path}: the help text of ${name} must be a literal, or a constant of this file`);
				found.set(name, { name, type, help });
			}
		}
	}
	return [...found.values()];
}
