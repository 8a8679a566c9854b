/** Each command defines its options in one table, which gives the parser, the types and the help text. The key `dataRoot` is the flag --data-root. */
import { parseArgs } from 'node:util';

export interface Option<Value> {
	/** The placeholder in the help text, or null for a flag without a value. */
	readonly argument: string | null;
	readonly about: string;
	/** `given` has one value for each use of the flag. */
	read(given: readonly string[], flag: string): Value;
}

export type Table = Readonly<Record<string, Option<unknown>>>;
export type Values<T extends Table> = { readonly [Key in keyof T]: ReturnType<T[Key]['read']> };

/** Throws an Error with a message for the user if the text is invalid. */
type Parse<Value> = (text: string, flag: string) => Value;
/** An option without a default is null unless it is given. */
type Default = string | number | null;
type WithDefault<Value, D> = Option<D extends null ? Value | null : Value>;

export const DATA_ROOT = text('DIR', '.prove/bench', 'parent of the data directories, which selects the disk to measure');
export const SET_UP = { dataRoot: DATA_ROOT, noBuild: toggle('use the existing dist/') };
export const SEED = integer(1, 0, 'seed for keys, values and arrival times');
export const RANDOM_SEED = { ...integer(Math.floor(Math.random() * 2 ** 31), 0, ''), about: '(random, printed)' };
export const TLS = toggle('mutual TLS for clients and peers');
export const AGAINST = list('none', oneOf(['etcd', 'etcd-3.4']), "also measure etcd (the latest, built from its Go module) or etcd-3.4 (Debian's)");
export const QUORATE_FLAGS = text('FLAGS', '', "additional flags for quorate, separated by spaces: --flags='--api-workers 4'");
export const RUNNING_CLUSTER_HINT = 'To measure a running cluster, also with TLS, run: quorate bench --endpoints URL';

/** Prints the help text and exits if --help is given. The key `positionals` receives the arguments that are not flags. */
export function parseOptions<T extends Table>(usage: string, table: T, args: readonly string[]): Values<T> {
	const flags = flagsOf(table);
	if (args.includes('--help')) {
		console.log(`npm run bench -- ${usage}\n${describeOptions(table)}`);
		process.exit(0);
	}
	const misplaced = ['target', 'endpoints'].find((name) => args.some((arg) => arg.split('=')[0] === `--${name}`));
	if (misplaced !== undefined) {
		throw new Error(`this benchmark starts its own servers, and has no --${misplaced}. ${RUNNING_CLUSTER_HINT}`);
	}
	const types = flags.map(({ name, argument }) => [name, { type: argument === null ? 'boolean' : 'string', multiple: true }] as const);
	const { values, positionals } = parseArgs({ args: [...args], options: Object.fromEntries(types), allowPositionals: 'positionals' in table });
	const given = (key: string): readonly string[] => (key === 'positionals' ? positionals : (values[nameOf(key)] ?? []).map(String));
	return Object.fromEntries(Object.entries(table).map(([key, { read }]) => [key, read(given(key), `--${nameOf(key)}`)])) as Values<T>;
}

function describeOptions(table: Table): string {
	const lines = flagsOf(table).map(({ name, argument, about }) => `  ${`--${name} ${argument ?? ''}`.padEnd(23)}${about}`);
	return lines.join('\n');
}

function flagsOf(table: Table): readonly (Option<unknown> & { readonly name: string })[] {
	return Object.entries(table).flatMap(([key, each]) => (key === 'positionals' ? [] : [{ name: nameOf(key), ...each }]));
}

function nameOf(key: string): string {
	return key.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
}

/** If the flag is repeated, its last value applies. */
export function option<Value, D extends Default>(argument: string, fallback: D, parse: Parse<Value>, about: string): WithDefault<Value, D> {
	const read = (given: readonly string[], flag: string): Value | null => {
		const value = given.at(-1) ?? fallback;
		return value === null ? null : parse(String(value), flag);
	};
	return { argument, about: fallback === null || fallback === '' ? about : `${about} (${fallback})`, read } as WithDefault<Value, D>;
}

export function toggle(about: string): Option<boolean> {
	return { argument: null, about, read: (given) => given.length > 0 };
}

export function text<D extends Default>(argument: string, fallback: D, about: string): WithDefault<string, D> {
	return option(argument, fallback, String, about);
}

export function number<D extends Default>(fallback: D, min: number, about: string): WithDefault<number, D> {
	return option('X', fallback, atLeast(min), about);
}

export function integer<D extends Default>(fallback: D, min: number, about: string): WithDefault<number, D> {
	return option('N', fallback, atLeast(min, 1), about);
}

/** The values are separated by commas, and `none` is the empty list. */
export function list<Value, D extends Default>(fallback: D, parse: Parse<Value>, about: string): WithDefault<readonly Value[], D> {
	return option('LIST', fallback, (all, flag) => (all === 'none' ? [] : all.split(',').map((each) => parse(each, flag))), about);
}

/** Selects some of the known names, and keeps them in the order of `known`. */
export function someOf<Name extends string>(known: readonly Name[], fallback = 'all'): Option<readonly Name[]> {
	const parse: Parse<readonly Name[]> = (all, flag) => {
		const names = all === 'all' ? known : all.split(',').map((name) => oneOf(known)(name, flag));
		return known.filter((name) => names.includes(name));
	};
	return option('LIST', fallback, parse, `any of ${known.join(', ')}`);
}

/** The options of a load that runs several times, with their defaults. */
export function timing({ runs, seconds, warmup }: Readonly<Record<'runs' | 'seconds' | 'warmup', number>>) {
	return {
		runs: integer(runs, 1, 'alternating runs'),
		seconds: number(seconds, 0.1, 'measured time of each run'),
		warmup: number(warmup, 0, 'seconds before the measured time'),
	};
}

export function atLeast(min: number, multipleOf: number | null = null): Parse<number> {
	const kind = multipleOf === null ? 'a number' : multipleOf === 1 ? 'a whole number' : `a multiple of ${multipleOf}`;
	return (given, flag) => {
		const value = Number(given);
		if (given === '' || !Number.isFinite(value) || value < min || (multipleOf !== null && value % multipleOf !== 0)) {
			throw new Error(`${flag} must be ${kind} of at least ${min}, got ${given}`);
		}
		return value;
	};
}

export function oneOf<const Value extends string | number>(known: readonly Value[]): Parse<Value> {
	return (given, flag) => {
		const value = known.find((each) => String(each) === given);
		if (value === undefined) {
			throw new Error(`${flag} must be one of ${known.join(', ')}, got ${given}`);
		}
		return value;
	};
}

export function keysOf<T extends object>(table: T): readonly (keyof T & string)[] {
	return Object.keys(table) as (keyof T & string)[];
}
