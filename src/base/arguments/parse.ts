/**
 * The one parser of command lines: splits words into flags and positional arguments, by a table of flags. It does not interpret values (scalars.ts) and
 * does not phrase errors, because each command reports them as the tool that it replaces does.
 */

/**
 * go: Go's flag package, as etcd has it. One dash or two before any name.
 * pflag: as etcdctl and etcd's proxies have it. Two dashes before a name, one before letters, which may be combined.
 */
export type FlagStyle = 'go' | 'pflag';

export interface FlagTable<Row> {
	readonly byName: (name: string) => Row | null;
	readonly byLetter: (letter: string) => Row | null;
	/** A boolean flag takes a value only after "=". */
	readonly isBoolean: (row: Row) => boolean;
}

export interface GivenFlag<Row> {
	readonly row: Row;
	/** As typed, without dashes: a name, an alias or a letter. */
	readonly name: string;
	readonly text: string;
}

export interface SyntaxProblem {
	readonly kind: 'bad_syntax' | 'unknown_flag' | 'missing_value';
	readonly name: string;
	/** The whole word in which the name stands. */
	readonly word: string;
}

export interface ParsedArguments<Row> {
	/** In the order given, with repetitions. */
	readonly flags: readonly GivenFlag<Row>[];
	readonly args: readonly string[];
	/** How many of them stand before `--`; null: there is none. */
	readonly argsBeforeDashes: number | null;
	/** Parsing stops at the first one: flags and args are those before it. */
	readonly problem: SyntaxProblem | null;
}

interface Cursor<Row> {
	readonly table: FlagTable<Row>;
	/** The words that are left. */
	readonly rest: string[];
	readonly flags: GivenFlag<Row>[];
}

/** Flags may stand anywhere before `--`. */
export function parseArguments<Row>(words: readonly string[], style: FlagStyle, table: FlagTable<Row>): ParsedArguments<Row> {
	const cursor: Cursor<Row> = { table, rest: [...words], flags: [] };
	const { rest, flags } = cursor;
	const args: string[] = [];
	for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
		if (word === '--') {
			return { flags, args: [...args, ...rest], argsBeforeDashes: args.length, problem: null };
		}
		if (word === '-' || !word.startsWith('-')) {
			args.push(word);
			continue;
		}
		const problem = style === 'go' || word.startsWith('--') ? readName(word, style, cursor) : readLetters(word, cursor);
		if (problem !== null) {
			return { flags, args, argsBeforeDashes: null, problem };
		}
	}
	return { flags, args, argsBeforeDashes: null, problem: null };
}

/** --name, --name value or --name=value. */
function readName<Row>(word: string, style: FlagStyle, { table, rest, flags }: Cursor<Row>): SyntaxProblem | null {
	const [, name = '', value] = /^--?([^=]*)(?:=([\s\S]*))?$/.exec(word) ?? [];
	if (name === '' || name.startsWith('-')) {
		return { kind: 'bad_syntax', name, word };
	}
	const row = table.byName(name) ?? (style === 'go' ? table.byLetter(name) : null);
	if (row === null) {
		return { kind: 'unknown_flag', name, word };
	}
	const text = value ?? (table.isBoolean(row) ? 'true' : rest.shift());
	if (text === undefined) {
		return { kind: 'missing_value', name, word };
	}
	flags.push({ row, name, text });
	return null;
}

/** Any number of boolean flags, and then at most one with a value: -i, -il, -wjson, -w=json, -w json. */
function readLetters<Row>(word: string, { table, rest, flags }: Cursor<Row>): SyntaxProblem | null {
	for (let i = 1; i < word.length; i++) {
		const name = word.charAt(i);
		const row = table.byLetter(name);
		if (row === null) {
			return { kind: 'unknown_flag', name, word };
		}
		const after = word.slice(i + 1);
		if (table.isBoolean(row) && !after.startsWith('=')) {
			flags.push({ row, name, text: 'true' });
			continue;
		}
		const text = after === '' ? rest.shift() : after.replace(/^=/, '');
		if (text === undefined) {
			return { kind: 'missing_value', name, word };
		}
		flags.push({ row, name, text });
		break;
	}
	return null;
}
