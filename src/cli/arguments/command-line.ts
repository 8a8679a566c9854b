/** Parses a subcommand's arguments and renders its help, both from a table of flags. The flag syntax is the same as the server's. */

import { type Flag, flagSuggestion, HELP_FLAG, tableOf } from '../../admin/ctl/flag.ts';
import { FlagValues } from '../../admin/ctl/flag-values.ts';
import { parseArguments, type SyntaxProblem } from '../../base/arguments/parse.ts';
import { EXIT_CODES } from '../../base/exit-codes.ts';
import { wrap } from '../../config/help.ts';

export interface CommandFlag extends Flag {
	/** The default to show in the help, for flags whose actual default is computed. */
	readonly shownDefault?: string;
	/** The inclusive bounds of an integer. */
	readonly range?: readonly [number, number];
}

export interface CommandSpec {
	/** The subcommand's name, as typed after `quorate`. */
	readonly name: string;
	/** The help text before the list of flags. */
	readonly about: string;
	readonly flags: readonly CommandFlag[];
}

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

const COLUMNS = 104;
const INDENT = '        ';

/** `argv` holds the arguments after the command's name. */
export function readCommandLine(command: CommandSpec, argv: readonly string[]): CommandLine | Help | UsageError {
	const rows: readonly CommandFlag[] = [...command.flags, HELP_FLAG];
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

export function helpOf({ about, flags }: CommandSpec): string {
	const entries = flags.map(({ name, type, help, default: value = '', shownDefault = value }) => {
		return `  --${name}${type === 'bool' ? '' : ` '${shownDefault}'`}\n${wrap(help, INDENT, COLUMNS)}`;
	});
	return `${about}\n\n${entries.join('')}`;
}

/** Returns null on success, or an error message. */
function setFlag(flags: FlagValues, row: CommandFlag, text: string): string | null {
	const rule = flags.set(row, text);
	if (row.range === undefined) {
		return rule === null ? null : `--${row.name}: ${JSON.stringify(text)} ${rule}`;
	}
	const [min, max] = row.range;
	const isInRange = rule === null && flags.integer(row.name) >= min && flags.integer(row.name) <= max;
	return isInRange ? null : `--${row.name}: ${JSON.stringify(text)} must be an integer from ${min} to ${max}`;
}

function describe(command: CommandSpec, { kind, name, argument: arg }: SyntaxProblem): string {
	if (kind === 'missing_value') {
		return `--${name} requires a value`;
	}
	const shown = kind === 'bad_syntax' ? arg : `--${name}`;
	return `${shown} is not a flag of ${command.name}${flagSuggestion(name, [...command.flags, HELP_FLAG])}`;
}
