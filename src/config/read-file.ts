/** Parses a configuration file in etcd's format: YAML or JSON, with a flat map of flag names and a few nested maps for TLS and discovery. */
import { type Document, isScalar, isMap as isYamlMap, LineCounter, parseDocument, visit } from 'yaml';
import { reasonOf } from '../base/reason.ts';
import { isFileMap, readFileMap, unknownKey } from './file-maps.ts';
import { foreignOption } from './options/foreign.ts';
import { currentName, isOptionName, type OptionName, optionSpec } from './options/table.ts';
import { badConfig, type ForeignSetting, good, type Result, type Setting, type Settings } from './setting.ts';

export const FILE_CHARACTERS_MAX = 2 ** 20;
/** How often one anchor may be expanded. The parser's default is 100. */
const ALIASES_MAX = 1_000;
/** Options that are comma-separated as flags, and may be lists in a file. */
const LIST_OPTIONS: readonly string[] = ['cipher-suites', 'log-outputs'];

const MERGE_KEY = '<<';

type Entry = readonly [key: string, value: unknown];

export interface FileSettings extends Settings {
	/** Warnings to log at startup. */
	readonly warnings: readonly string[];
}

/** `path` is only for error messages. A key without a value keeps its default. */
export function readFileSettings(path: string, content: string): Result<FileSettings> {
	if (content.length > FILE_CHARACTERS_MAX) {
		return badConfig(`--config-file ${path}: the file has ${content.length} characters, the limit is ${FILE_CHARACTERS_MAX}`);
	}
	const parsed = parseYaml(content);
	if (!parsed.ok) {
		return badConfig(`--config-file ${path}: ${parsed.problem.line}`);
	}
	const { root, document, lineCounter } = parsed.value;
	if (root === null || root === undefined) {
		return good({ own: [], foreign: [], unknown: [], warnings: [] });
	}
	if (!isMap(root)) {
		return badConfig(`--config-file ${path}: must be a map of options, such as "name: m1"`);
	}
	const read = readMap(path, inOrderOfLastUse(root, document));
	return read.ok ? good({ ...read.value, warnings: duplicateKeys(path, document, lineCounter) }) : read;
}

export function parseYaml(
	content: string,
): Result<{ readonly root: unknown; readonly document: Document.Parsed; readonly lineCounter: LineCounter }> {
	// YAML defines a lone carriage return as a line break, but the parser does not. It would read a CR-only file as a single line.
	const text = content.replace(/\r(?!\n)/g, '\n');
	const lineCounter = new LineCounter();
	// As in etcd, YAML 1.1 merge keys are supported. If a key is repeated, the last value wins.
	const document = parseDocument(text, { prettyErrors: false, logLevel: 'silent', merge: true, uniqueKeys: false, lineCounter });
	const error = document.errors[0];
	if (error !== undefined) {
		const { line, col } = lineCounter.linePos(error.pos[0]);
		return badConfig(`invalid YAML: ${error.message.split('\n')[0]} (at line ${line}, column ${col})`);
	}
	let root: unknown;
	try {
		root = document.toJS({ maxAliasCount: ALIASES_MAX });
		// Throws if an alias is inside its own anchor.
		JSON.stringify(root);
	} catch (cause) {
		return badConfig(`invalid YAML: ${reasonOf(cause).split('\n')[0]}`);
	}
	return good({ root, document, lineCounter });
}

function duplicateKeys(path: string, document: Document.Parsed, lineCounter: LineCounter): readonly string[] {
	const warnings: string[] = [];
	visit(document, (_key, node) => {
		if (!isYamlMap(node)) {
			return;
		}
		const seen = new Set<unknown>();
		for (const { key } of node.items) {
			if (isScalar(key) && seen.has(key.value)) {
				const line = lineCounter.linePos(key.range?.[0] ?? 0).line;
				warnings.push(`--config-file ${path}: duplicate key ${JSON.stringify(key.value)} on line ${line}: the last value is used`);
			}
			seen.add(isScalar(key) ? key.value : key);
		}
	});
	return warnings;
}

/** An object keeps a repeated key at its first position. Its last value would then lose to another name of the option between the two. */
function inOrderOfLastUse(root: Readonly<Record<string, unknown>>, { contents }: Document.Parsed): readonly Entry[] {
	const keys = isYamlMap(contents) ? contents.items.map(({ key }) => (isScalar(key) ? key.source : null)) : [];
	const positions = new Map(keys.map((key, i) => [key, i]));
	const positionOf = ([key]: Entry): number => positions.get(key) ?? positions.get(MERGE_KEY) ?? 0;
	return Object.entries(root).sort((a, b) => positionOf(a) - positionOf(b));
}

function readMap(path: string, entries: readonly Entry[]): Result<Settings> {
	const own: Setting[] = [];
	const foreign: ForeignSetting[] = [];
	for (const [given, value] of entries) {
		const label = `${given} (in ${path})`;
		const key = currentName(given);
		const foreignMatch = foreignOption(key);
		if (value === null) {
			if (!isFileKey(key)) {
				return unknownKey(path, key);
			}
		} else if (isFileMap(key)) {
			const read = readFileMap(path, key, value);
			if (!read.ok) {
				return read;
			}
			own.push(...read.value);
		} else if (foreignMatch !== null) {
			foreign.push({ option: foreignMatch, text: flatText(value), label });
		} else if (isOptionName(key) && isFileKey(key)) {
			const text = LIST_OPTIONS.includes(key) && Array.isArray(value) ? flatText(value) : scalarText(optionSpec(key).type, value);
			if (text === null) {
				return badConfig(`${label}: ${JSON.stringify(value)} must be ${kindOf(key)}`);
			}
			own.push({ name: key, text, label, isFromFile: true });
		} else {
			return unknownKey(path, key);
		}
	}
	return good({ own, foreign, unknown: [] });
}

export function isFileKey(key: string): boolean {
	if (isOptionName(key)) {
		return optionSpec(key).flagOnly !== true;
	}
	return foreignOption(key) !== null || isFileMap(key);
}

function kindOf(name: OptionName): string {
	const { type } = optionSpec(name);
	return type === 'integer' ? 'a number' : type === 'boolean' ? 'true or false' : 'a string: put it in quotes';
}

function isMap(value: unknown): value is Readonly<Record<string, unknown>> {
	return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** As in etcd, a numeric duration is in nanoseconds. Returns null for a fractional number in a text option, because YAML parses 1.10 as 1.1. */
function scalarText(type: string, value: unknown): string | null {
	if (typeof value === 'number') {
		if (Number.isInteger(value) && (type === 'duration' || type === 'integer')) {
			return `${BigInt(value)}${type === 'duration' ? 'ns' : ''}`;
		}
		return type === 'integer' || Number.isSafeInteger(value) ? String(value) : null;
	}
	return typeof value === 'string' || (typeof value === 'boolean' && type === 'boolean') ? String(value) : null;
}

function flatText(value: unknown): string {
	if (Array.isArray(value)) {
		return value.map(String).join(',');
	}
	return isMap(value) ? JSON.stringify(value) : String(value);
}
