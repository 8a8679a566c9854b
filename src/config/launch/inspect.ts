/** Loads a configuration for `quorate config check` and `quorate trial`, and separates what would not work from what could not be checked. */
import type { Config } from '../config.ts';
import { configFilePath, type Loaded, loadConfig, type ReadFile, readConfigSettings, toError } from '../load.ts';
import type { OptionName } from '../options/table.ts';
import { readEnvironment } from '../read-environment.ts';
import { readFlags } from '../read-flags.ts';
import type { HasData } from '../sources/restart.ts';
import { type FileRead, isYamlOfEtcd } from './files-read.ts';
import type { Invocation } from './invocation.ts';
import { type Resolved, resolveLaunchFile } from './resolve.ts';

export interface Inspection {
	readonly loaded: Loaded;
	/** True if `loaded` is an error that does not show that a member would fail to start. */
	readonly isInconclusive: boolean;
	/** The configuration as far as it is known, if it lacks only options that a systemd unit may supply. */
	readonly partial: Config | null;
	readonly files: readonly FileRead[];
	/** The parts of the configuration that the files do not show. */
	readonly unchecked: readonly string[];
}

/** Valid values for the options that other options require, and that units often pass as flags. */
const PLACEHOLDERS: readonly (readonly [OptionName, string])[] = [
	['advertise-client-urls', 'http://localhost:2379'],
	['data-dir', 'data'],
	['cert-file', 'crt'],
	['key-file', 'key'],
	['trusted-ca-file', 'ca'],
	['peer-cert-file', 'crt'],
	['peer-key-file', 'key'],
	['peer-trusted-ca-file', 'ca'],
];
const UNKNOWN_KIND = "is not recognized as etcd's YAML file, an environment file or a pod manifest: pass etcd's flags or variables instead";
const APPEND_FLAGS = "if etcd's unit passes flags too, append them to this command";

/** `readFile` is called repeatedly, and must return the same text each time. `hasData` is told whether a launch file was given. */
export function inspect(given: Invocation, readFile: ReadFile, hasData: (isLaunchFile: boolean) => HasData): Inspection {
	const resolved = resolveLaunchFile(given, readFile);
	if (!resolved.ok) {
		return { loaded: toError(resolved.problem), isInconclusive: true, partial: null, files: [], unchecked: [] };
	}
	const { argv, environment, launchFile } = resolved.value;
	const load = (more: readonly string[]): Loaded => loadConfig([...more, ...argv], environment, readFile, hasData(launchFile !== null));
	const loaded = load([]);
	const flags = readFlags(argv);
	const path = flags.ok ? configFilePath(flags.value.own, environment) : '';
	const files = [...(launchFile === null ? [] : [launchFile]), ...yamlFileRead(path, readFile)];
	const empty = files.filter(({ options }) => options === 0).map((file) => `${file.path} sets no option, so nothing was read from it`);
	const result = { loaded, isInconclusive: false, partial: null, files, unchecked: [...empty, ...resolved.value.unchecked] };
	if (loaded.kind !== 'error') {
		return result;
	}
	if (path !== '') {
		const file = readFile(path);
		if (file.ok && launchFile === null && !readConfigSettings(path, readFile).ok && !isYamlOfEtcd(file.text)) {
			const cause = loaded.line.replace(`quorate: --config-file ${path}: `, '').replace(/^quorate: |: keys are flag names.*/g, '');
			return { ...result, loaded: { ...loaded, line: `quorate: --config-file ${path}: ${UNKNOWN_KIND} (as YAML: ${cause})` }, isInconclusive: true };
		}
		return { ...result, isInconclusive: !file.ok };
	}
	if (launchFile?.kind !== 'environment' || resolved.value.hasAppendedFlags) {
		return result;
	}
	// An error that remains is one that no unit could resolve.
	const completed = load(missingFlags(resolved.value));
	return completed.kind === 'serve'
		? { ...result, loaded: { ...loaded, line: `${loaded.line}: ${APPEND_FLAGS}` }, isInconclusive: true, partial: completed.config }
		: { ...result, loaded: completed };
}

function yamlFileRead(path: string, readFile: ReadFile): readonly FileRead[] {
	const read = path === '' ? null : readConfigSettings(path, readFile);
	if (read?.ok !== true) {
		return [];
	}
	const options = [...read.value.own, ...read.value.foreign].filter(({ text }) => text !== '').length;
	return [{ path, kind: 'yaml', options, inherited: [] }];
}

function missingFlags({ argv, environment }: Resolved): readonly string[] {
	const flags = readFlags(argv);
	const given = new Set([...(flags.ok ? flags.value.own : []), ...readEnvironment(environment).own].map(({ name }) => name));
	return PLACEHOLDERS.filter(([name]) => !given.has(name)).map(([name, value]) => `--${name}=${value}`);
}
