/** Parses the arguments of a subcommand such as `quorate import`. The flag syntax and the wording of errors are the server's, not etcdctl's. */

import { EXIT_CODES } from '../exit-codes.ts';
import type { Command } from './command-tree.ts';
import { type Flag, flagSuggestion, HELP_FLAG, tableOf } from './flag.ts';
import { FlagValues } from './flag-values.ts';
import { flagLines } from './help.ts';
import { parseArguments, type SyntaxProblem } from './parse.ts';

/** `name` is what follows `quorate`, and `long` is the help before the list of flags. */
export type CommandSpec = Required<Pick<Command, 'name' | 'long' | 'flags'>>;

export interface Help {
	readonly kind: 'help';
	readonly text: string;
}

export interface UsageError {
	readonly kind: 'error';
	readonly exitCode: number;
	readonly line: string;
}

export interface CommandLine {
	readonly kind: 'run';
	readonly flags: FlagValues;
	readonly args: readonly string[];
	/** The number of arguments before `--`, or null if there is no `--`. */
	readonly argsBeforeDashes: number | null;
}

const COLUMNS = 120;

/** `argv` holds the arguments after the command's name. */
export function readCommandLine(command: CommandSpec, argv: readonly string[]): CommandLine | Help | UsageError {
	const rows = [...command.flags, HELP_FLAG];
	const { flags: given, args, argsBeforeDashes, problem } = parseArguments(argv, 'go', tableOf(rows));
	const flags = new FlagValues(rows);
	const errors = given.flatMap(({ row, text }) => setFlag(flags, row, text) ?? []);
	if (flags.isOn(HELP_FLAG.name) || (problem !== null && argv.includes('--help'))) {
		return { kind: 'help', text: helpOf(command) };
	}
	const line = errors[0] ?? (problem === null ? null : describe(command, problem));
	return line === null ? { kind: 'run', flags, args, argsBeforeDashes } : usageError(command, line);
}

export function usageError({ name }: CommandSpec, line: string): UsageError {
	return { kind: 'error', exitCode: EXIT_CODES.bad_flag, line: `quorate: ${line}: see quorate ${name} --help` };
}

export function helpOf({ long, flags }: CommandSpec): string {
	return `${long}\n\nFlags:\n${flagLines(flags, COLUMNS)}\n`;
}

/** Returns null on success, or an error message. */
function setFlag(flags: FlagValues, row: Flag, text: string): string | null {
	const rule = flags.set(row, text);
	return rule === null ? null : `--${row.name}: ${JSON.stringify(text)} ${rule}`;
}

function describe(command: CommandSpec, { kind, name, argument: arg }: SyntaxProblem): string {
	if (kind === 'missing_value') {
		return `--${name} requires a value`;
	}
	const shown = kind === 'bad_syntax' ? arg : `--${name}`;
	return `${shown} is not a flag of ${command.name}${flagSuggestion(name, [...command.flags, HELP_FLAG])}`;
}
