/** Parses and validates each option's value in isolation. Rules that involve several options are in check.ts. */
import { parseBoolean, parseSignedDuration, parseWholeNumber } from '../base/arguments/scalars.ts';
import { parseByteSize, parseMegabytesPerSecond, SIZE_RULE } from '../base/arguments/sizes.ts';
import { unreachable } from '../base/assert.ts';
import { showDuration } from '../base/duration.ts';
import { showBytes } from '../base/text/quantities.ts';
import { type ClusterMember, parseInitialCluster } from './initial-cluster.ts';
import type { OptionSpec } from './options/spec.ts';
import { OPTION_NAMES, type OPTIONS, type OptionName, optionSpec } from './options/table.ts';
import { badConfig, good, type Result, type Setting } from './setting.ts';
import { parseUrls } from './urls.ts';

type ValueOf<Type extends OptionSpec['type']> = {
	readonly text: string;
	readonly choice: string;
	readonly boolean: boolean;
	readonly integer: number;
	/** In milliseconds. */
	readonly duration: number;
	readonly urls: readonly string[];
	readonly cluster: readonly ClusterMember[];
}[Type];
type AnyValue = ValueOf<OptionSpec['type']>;
type Table = typeof OPTIONS;
export type Values = {
	readonly [Name in OptionName]: Table[Name] extends { readonly choices: readonly (infer Choice)[] } ? Choice : ValueOf<Table[Name]['type']>;
};

type Parsed = { readonly ok: true; readonly value: AnyValue } | { readonly ok: false; readonly rule: string };

const TEXT_CHARACTERS_MAX = 4096;
const SHOWN_CHARACTERS_MAX = 80;

/** Returns the value of every option, using the default for those that are not set. */
export function readValues(settings: readonly Setting[]): Result<Values> {
	const texts = new Map(settings.map((setting) => [setting.name, setting]));
	const values: Partial<Record<OptionName, AnyValue>> = {};
	for (const name of OPTION_NAMES) {
		const setting = texts.get(name);
		const spec = optionSpec(name);
		const text = setting?.text ?? String(spec.default);
		const parsed = parseValue(spec, text);
		if (!parsed.ok) {
			return badConfig(`${setting?.label ?? name}: ${quoteShort(text)} ${parsed.rule}${isQuoted(text) ? QUOTES : ''}`);
		}
		values[name] = parsed.value;
	}
	return good(values as Values);
}

/** Appended to the error for a quoted value, because some programs do not strip quotes when they read an environment file. */
const QUOTES = ' (the quotes are part of the value: remove them where the option is set)';

function isQuoted(text: string): boolean {
	return /^(["']).*\1$/.test(text);
}

export function quoteShort(text: string): string {
	return JSON.stringify(text.length > SHOWN_CHARACTERS_MAX ? `${text.slice(0, SHOWN_CHARACTERS_MAX)}...` : text);
}

function parseValue(spec: OptionSpec, text: string): Parsed {
	switch (spec.type) {
		case 'text':
			return parseText(text);
		case 'choice':
			return spec.choices.includes(text.trim()) ? { ok: true, value: text.trim() } : { ok: false, rule: `must be ${oneOf(spec.choices)}` };
		case 'boolean':
			return parseSwitch(text);
		case 'integer':
			if (spec.unit === 'MB/s') {
				return parseRate(spec, text);
			}
			return spec.unit === 'bytes' ? parseSize(spec, text) : parseInteger(spec, text);
		case 'duration':
			return parseTime(spec, text);
		case 'urls': {
			const parsed = text === '' && spec.default === '' ? { ok: true as const, urls: [] } : parseUrls(text, spec.use);
			return parsed.ok ? { ok: true, value: parsed.urls } : parsed;
		}
		case 'cluster': {
			const parsed = text === '' ? { ok: true as const, members: [] } : parseInitialCluster(text);
			return parsed.ok ? { ok: true, value: parsed.members } : parsed;
		}
		default:
			return unreachable(spec);
	}
}

/** Splits a comma-separated list, dropping empty items. */
export function splitList(text: string): readonly string[] {
	const items = text.split(',').map((item) => item.trim());
	return items.filter((item) => item !== '');
}

function parseText(text: string): Parsed {
	if (text.length > TEXT_CHARACTERS_MAX) {
		return { ok: false, rule: `must have at most ${TEXT_CHARACTERS_MAX} characters` };
	}
	return /\p{Cc}/u.test(text) ? { ok: false, rule: 'must not contain control characters' } : { ok: true, value: text };
}

function parseSwitch(text: string): Parsed {
	const value = parseBoolean(text);
	return value === null ? { ok: false, rule: 'must be true or false' } : { ok: true, value };
}

function parseInteger(spec: { readonly min: number; readonly max: number; readonly unit: string }, text: string): Parsed {
	const value = Number(parseWholeNumber(text) ?? Number.NaN);
	if (value >= spec.min && value <= spec.max) {
		return { ok: true, value };
	}
	return { ok: false, rule: `must be an integer from ${spec.min} to ${spec.max} (${spec.unit})` };
}

function parseSize(spec: { readonly min: number; readonly max: number }, text: string): Parsed {
	const bytes = parseByteSize(text);
	if (bytes === null) {
		return { ok: false, rule: SIZE_RULE };
	}
	if (bytes < spec.min || bytes > spec.max) {
		return { ok: false, rule: `must be a size from ${showBytes(spec.min)} to ${showBytes(spec.max)}` };
	}
	return { ok: true, value: Number(bytes) };
}

/** A rate below 1 MB/s is rejected, because the pauses between a snapshot's chunks could then look like a stalled transfer. */
function parseRate({ max }: { readonly max: number }, text: string): Parsed {
	const value = parseMegabytesPerSecond(text);
	if (value !== null && (value === 0 || (value >= 1 && value <= max))) {
		return { ok: true, value };
	}
	return { ok: false, rule: `must be 0 or a rate from 1 to ${max} MB/s, such as 100, 100MB or 1GiB/s` };
}

function parseTime(spec: { readonly min: number; readonly max: number }, text: string): Parsed {
	const value = parseSignedDuration(text);
	if (value !== null && value >= spec.min && value <= spec.max) {
		return { ok: true, value };
	}
	return { ok: false, rule: `must be a duration such as 1m30s, from ${showDuration(spec.min)} to ${showDuration(spec.max)}` };
}

function oneOf(choices: readonly string[]): string {
	return choices.length === 1 ? String(choices[0]) : `one of ${choices.join(', ')}`;
}
