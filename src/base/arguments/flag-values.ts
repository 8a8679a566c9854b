/** Holds the typed values of a command's flags, parsed from the command line or the environment. */

import type { Flag } from './flag.ts';
import { parseBoolean, parseSignedDuration, parseWholeNumber } from './scalars.ts';
import { parseByteSize, SIZE_RULE } from './sizes.ts';

type Value = boolean | string | bigint | number | readonly string[];

/** The largest int64. Revisions, lease IDs and TTLs all have this type. */
export const INT_MAX = 2n ** 63n - 1n;
const UINT_MAX = 2n ** 64n - 1n;

interface ValueType {
	/** The default of a flag that defines none. */
	readonly empty: string;
	readonly parse: (text: string) => Value | null;
	/** The error message if `parse` returns null. */
	readonly rule: string;
}

const TYPES: Readonly<Record<Flag['type'], ValueType>> = {
	bool: { empty: 'false', parse: parseBoolean, rule: 'must be true or false' },
	string: { empty: '', parse: (text) => text, rule: '' },
	strings: { empty: '', parse: parseList, rule: '' },
	int: { empty: '0', parse: (text) => parseInteger(text, -INT_MAX - 1n, INT_MAX), rule: 'must be an integer' },
	uint: { empty: '0', parse: (text) => parseInteger(text, 0n, UINT_MAX), rule: 'must be a non-negative integer' },
	size: { empty: '0', parse: parseByteSize, rule: SIZE_RULE },
	duration: { empty: '0', parse: parseSignedDuration, rule: 'must be a duration such as 5s, 1m30s or 100ms' },
};

export class FlagValues {
	readonly all: readonly Flag[];
	readonly #values = new Map<string, Value>();
	readonly #given = new Set<string>();

	constructor(flags: readonly Flag[]) {
		this.all = flags;
		for (const flag of flags) {
			const value = TYPES[flag.type].parse(flag.default ?? TYPES[flag.type].empty);
			if (value === null) {
				throw new TypeError(`--${flag.name}: the default ${flag.default} is not a valid ${flag.type}`);
			}
			this.#values.set(flag.name, value);
		}
	}

	/** Parses `text` and stores the value. Returns null on success, or an error message such as "must be an integer". */
	set(flag: Flag, text: string): string | null {
		const value = TYPES[flag.type].parse(text);
		const { range } = flag;
		if (range !== undefined && !(typeof value === 'bigint' && value >= range[0] && value <= range[1])) {
			return `must be an integer from ${range[0]} to ${range[1]}`;
		}
		if (value === null) {
			return TYPES[flag.type].rule;
		}
		const before = this.#given.has(flag.name) ? this.#values.get(flag.name) : undefined;
		this.#values.set(flag.name, Array.isArray(value) && Array.isArray(before) ? [...before, ...value] : value);
		this.#given.add(flag.name);
		return null;
	}

	/** True if the flag was set on the command line or in the environment. */
	isGiven(name: string): boolean {
		return this.#given.has(name);
	}

	/** Returns a warning for each flag that was given but is ignored. */
	warnings(): readonly string[] {
		return this.all.flatMap(({ name, ignored }) => (ignored !== undefined && this.isGiven(name) ? [`--${name}: ignored: ${ignored}`] : []));
	}

	isOn(name: string): boolean {
		return this.#get(name, 'boolean') as boolean;
	}

	text(name: string): string {
		return this.#get(name, 'string') as string;
	}

	texts(name: string): readonly string[] {
		return this.#get(name, 'object') as readonly string[];
	}

	integer(name: string): bigint {
		return this.#get(name, 'bigint') as bigint;
	}

	milliseconds(name: string): number {
		return this.#get(name, 'number') as number;
	}

	shown(name: string): string {
		return String(this.#values.get(name) ?? '');
	}

	#get(name: string, type: string): Value {
		const value = this.#values.get(name);
		if (typeof value !== type) {
			throw new TypeError(`this command has no flag --${name} of type ${type}`);
		}
		return value as Value;
	}
}

/** Returns null unless `text` is an integer between `min` and `max`, inclusive. */
export function parseInteger(text: string, min: bigint, max: bigint): bigint | null {
	const value = parseWholeNumber(text);
	return value !== null && value >= min && value <= max ? value : null;
}

/** Parses a comma-separated list. As in Go's pflag, items may be double-quoted. Empty items are dropped. */
function parseList(text: string): readonly string[] {
	const items = text.split(',').map((item) => item.trim().replace(/^"(.*)"$/, '$1'));
	return items.filter((item) => item !== '');
}
