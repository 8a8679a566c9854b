/**
 * Parses the command line into a command, its arguments and its flags. The rules are those of etcdctl, which uses the Go packages cobra and pflag.
 * Flags may appear anywhere before `--`, even before the command name. A command name may be shortened to any unambiguous prefix.
 */

import type { Command } from './command-tree.ts';
import { type Flag, flagSuggestion, HELP_FLAG, tableOf } from './flag.ts';
import { FlagValues } from './flag-values.ts';
import { parseArguments, type SyntaxProblem } from './parse.ts';
import { editDistance, suggestion } from './suggestions.ts';

export interface Parsed<Load = unknown> {
	readonly kind: 'run' | 'help';
	/** The commands from the root down to the selected one. */
	readonly path: readonly Command<Load>[];
	readonly args: readonly string[];
	/** The number of arguments before `--`, or null if there is no `--`. */
	readonly argsBeforeDashes: number | null;
	readonly flags: FlagValues;
}
export type ParseResult<Load = unknown> =
	Parsed<Load> | { readonly kind: 'error'; readonly path: readonly Command<Load>[]; readonly problem: string };

export function parse<Load>(root: Command<Load>, argv: readonly string[]): ParseResult<Load> {
	const { path, remaining } = findCommand(root, argv);
	const command = path.at(-1) ?? root;
	const flags = new FlagValues([...flagsOf(path), HELP_FLAG]);
	const { flags: given, args, argsBeforeDashes, problem: syntax } = parseArguments(remaining, 'pflag', tableOf(flags.all));
	const [problem = syntax === null ? null : describe(syntax, flags.all)] = given.flatMap(({ row, text }) => setFlag(flags, row, text) ?? []);
	if (problem !== null) {
		return { kind: 'error', path, problem };
	}
	if (flags.isOn('help')) {
		return { kind: 'help', path, args, argsBeforeDashes, flags };
	}
	if (command === root && args.length > 0) {
		return { kind: 'error', path, problem: unknownCommand(root, args[0] ?? '') };
	}
	return { kind: command.load === undefined ? 'help' : 'run', path, args, argsBeforeDashes, flags };
}

/** The command's own flags come first, so they override inherited ones. */
export function flagsOf(path: readonly Command[]): readonly Flag[] {
	const own = path.at(-1)?.flags ?? [];
	return [...own, ...path.toReversed().flatMap((command) => command.sharedFlags ?? [])];
}

/** Returns the command's path, and the remaining arguments without the command names. */
function findCommand<Load>(
	root: Command<Load>,
	argv: readonly string[],
): { readonly path: readonly Command<Load>[]; readonly remaining: readonly string[] } {
	const path = [root];
	const remaining = [...argv];
	for (let at = nextPositional(path, remaining); at !== null; at = nextPositional(path, remaining)) {
		const next = findSubcommand(path.at(-1)?.commands ?? [], remaining[at] ?? '');
		if (next === null) {
			break;
		}
		path.push(next);
		remaining.splice(at, 1);
	}
	return { path, remaining };
}

/** Returns the index of the first argument that is neither a flag nor a flag's value. */
function nextPositional(path: readonly Command[], argv: readonly string[]): number | null {
	const flags = flagsOf(path);
	for (let i = 0; i < argv.length; i++) {
		const arg = argv[i] ?? '';
		if (arg === '--') {
			return null;
		}
		if (!arg.startsWith('-')) {
			return i;
		}
		const flag = arg.startsWith('--') ? flags.find(({ name }) => name === arg.slice(2)) : flags.find(({ short }) => short === arg.slice(1));
		const isSelfContained = arg.includes('=') || (flag === undefined ? /^--?h(elp)?$/.test(arg) : flag.type === 'bool');
		if (!isSelfContained && (arg.startsWith('--') || arg.length === 2)) {
			i++;
		}
	}
	return null;
}

/** Finds a subcommand by name or unambiguous prefix. etcdctl's commands take precedence over quorate's, so that existing abbreviations still work. */
export function findSubcommand<Load>(commands: readonly Command<Load>[], arg: string): Command<Load> | null {
	const exact = commands.find(({ name }) => name === arg);
	if (exact !== undefined || arg === '') {
		return exact ?? null;
	}
	const matches = commands.filter(({ name, needsFullName }) => name.startsWith(arg) && needsFullName !== true);
	const known = matches.filter(({ group }) => group !== 'quorate');
	const candidates = known.length > 0 ? known : matches;
	return candidates.length === 1 ? (candidates[0] ?? null) : null;
}

/** Uses etcdctl's wording. */
function describe({ kind, name, argument: arg }: SyntaxProblem, flags: readonly Flag[]): string {
	const isLong = arg.startsWith('--');
	switch (kind) {
		case 'bad_syntax':
			return `bad flag syntax: ${arg}`;
		case 'unknown_flag':
			return isLong ? `unknown flag: --${name}${flagSuggestion(name, flags)}` : `unknown shorthand flag: '${name}' in ${arg}`;
		case 'missing_value':
			return `flag needs an argument: ${isLong ? `--${name}` : `'${name}' in ${arg}`}`;
	}
}

function setFlag(flags: FlagValues, flag: Flag, text: string): string | null {
	const rule = flags.set(flag, text);
	const shown = flag.short === undefined ? `--${flag.name}` : `-${flag.short}, --${flag.name}`;
	return rule === null ? null : `invalid argument "${text}" for "${shown}" flag: ${rule}`;
}

/** Suggests the commands that start with the argument or are within an edit distance of 2. */
function unknownCommand(root: Command, arg: string): string {
	const near = (root.commands ?? []).filter(({ name }) => name.startsWith(arg) || editDistance(name, arg) <= 2);
	const hint = near.length === 0 ? '' : `\n\nDid you mean this?\n${near.map(({ name }) => `\t${name}\n`).join('')}`;
	return `unknown command "${arg}" for "${root.name}"${hint}`;
}

/** Returns a suggestion if `arg` resembles a subcommand of the last command in `path`, otherwise an empty string. */
export function subcommandSuggestion(path: readonly Command[], arg: string): string {
	const names = (path.at(-1)?.commands ?? []).map(({ name }) => name);
	return suggestion(arg, names);
}
