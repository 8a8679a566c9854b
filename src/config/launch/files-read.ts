/** Describes what the commands that check a configuration have read from each file, and what they have left out. */
import { variablesWith } from '../../base/arguments/variables.ts';
import { isObject } from '../../base/json.ts';
import { currentName } from '../options/table.ts';
import { FILE_CHARACTERS_MAX, isFileKey, parseYaml } from '../read-file.ts';
import { readFlags } from '../read-flags.ts';
import { type Invocation, isOptionVariable } from './invocation.ts';

const KINDS = { yaml: 'a YAML configuration file', environment: 'an environment file', manifest: 'a pod manifest' } as const;

export interface FileRead {
	readonly path: string;
	readonly kind: keyof typeof KINDS;
	/** How many options the file sets. */
	readonly options: number;
	/** Exported variables that were used beside those of the file. */
	readonly inherited: readonly string[];
}

export function fileReadText({ path, kind, options, inherited }: FileRead): string {
	const more = inherited.length === 0 ? '' : `. Exported variables were added: ${inherited.join(', ')}`;
	return `${path} was read as ${KINDS[kind]}, and sets ${options} ${options === 1 ? 'option' : 'options'}${more}`;
}

/** Returns the flags and variables that set an option, without their values. */
export function optionLabels({ argv, environment }: Invocation): readonly string[] {
	const flags = readFlags(argv);
	const labels = flags.ok ? [...flags.value.own, ...flags.value.foreign].map(({ label }) => label) : argv.filter((arg) => arg.startsWith('-'));
	const variables = variablesWith(['ETCD_', 'QUORATE_'], environment).map(([name]) => name);
	return [...labels, ...variables.filter(isOptionVariable)];
}

/**
 * True if a top-level key is an option with a hyphen, or if most keys are options or their misspellings with underscores. The files of Compose, Helm
 * and Patroni have keys such as `name` too, and etcd ignores the keys that it does not know.
 */
export function isYamlOfEtcd(text: string): boolean {
	const parsed = text.length <= FILE_CHARACTERS_MAX ? parseYaml(text) : null;
	const root = parsed?.ok === true ? parsed.value.root : null;
	const keys = isObject(root) ? Object.keys(root) : (text.match(/^[\w-]+(?=:)/gm) ?? []);
	const options = keys.filter((key) => isFileKey(currentName(key.replaceAll('_', '-'))));
	return options.some((key) => key.includes('-')) || options.length > keys.length / 2;
}
