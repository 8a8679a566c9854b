/** Parses the server's command line like Go's flag package: --name value or --name=value, with one or two dashes. */
import { type FlagTable, parseArguments, type SyntaxProblem } from '../base/arguments/parse.ts';
import { suggestion } from '../base/arguments/suggestions.ts';
import { joinGates } from './feature-gates.ts';
import { type ForeignOption, foreignOption } from './options/foreign.ts';
import { ALL_NAMES, currentName, isOptionName, isOwnOption, type OptionName, optionSpec } from './options/table.ts';
import { badFlag, type ForeignSetting, good, type Result, type Setting, type Settings } from './setting.ts';

const TABLE: FlagTable<OptionName | ForeignOption> = {
	byName: (given) => {
		const name = currentName(given);
		return isOptionName(name) ? name : foreignOption(name);
	},
	byLetter: (letter) => (letter === 'h' ? 'help' : null),
	isBoolean: (row) => (typeof row === 'string' ? optionSpec(row).type === 'boolean' : row.boolean),
};

/** `argv` excludes the program name. If a flag is repeated, the last value wins, as in etcd. Only --feature-gates accumulates. */
export function readFlags(argv: readonly string[]): Result<Settings> {
	const { flags, args, problem } = parseArguments(argv, 'go', TABLE);
	const [arg] = args;
	if (arg !== undefined) {
		return badFlag(
			arg === argv[0] && /^[a-z][a-z-]*$/.test(arg)
				? `unknown command ${arg}: see quorate --help; for etcdctl's commands, use quorate ctl`
				: unexpected(arg),
		);
	}
	if (problem !== null) {
		return badFlag(describe(problem));
	}
	const own = new Map<string, Setting>();
	const foreign = new Map<string, ForeignSetting>();
	for (const { row, name, text } of flags) {
		const label = `--${name}`;
		if (typeof row === 'string') {
			const earlier = row === 'feature-gates' ? own.get(row)?.text : undefined;
			// An option of quorate's own is kept under each of its names, in the order of their last use, so that a conflict can be reported.
			const key = isOwnOption(row) ? name : row;
			own.delete(key);
			own.set(key, { name: row, text: earlier === undefined ? text : joinGates({ earlier, later: text }), label });
		} else {
			foreign.set(row.name, { option: row, text, label });
		}
	}
	return good({ own: [...own.values()], foreign: [...foreign.values()], unknown: [] });
}

function describe({ kind, name, argument: arg }: SyntaxProblem): string {
	if (kind === 'bad_syntax') {
		return unexpected(arg);
	}
	return kind === 'unknown_flag' ? `unknown flag --${name}${suggestion(name, ALL_NAMES, '--')}: see quorate --help` : `flag --${name} needs a value`;
}

function unexpected(arg: string): string {
	return `unexpected argument ${JSON.stringify(arg)}: every option is a flag (--name value); to disable a boolean, use --flag=false`;
}
