/**
 * Loads the configuration from flags, environment variables and the configuration file. Does no I/O itself: the caller supplies `readFile`.
 * As in etcd, flags and variables are ignored if there is a configuration file, unless that is unsafe (sources/shadowed.ts). Setting an option both
 * as a flag and as a variable is an error.
 */
import { EXIT_CODES } from '../base/exit-codes.ts';
import { ETCD_API_VERSION, QUORATE_VERSION } from '../base/version.ts';
import type { Config } from './config.ts';
import { helpText, type ServerName } from './help.ts';
import { isOwnOption } from './options/table.ts';
import { type Environment, readEnvironment } from './read-environment.ts';
import { type FileSettings, readFileSettings } from './read-file.ts';
import { readFlags } from './read-flags.ts';
import { badConfig, type ConfigProblem, type ForeignSetting, good, type Result, type Setting, type Settings } from './setting.ts';
import { fitSettings } from './sources/fit.ts';
import { checkForStart, type HasData } from './sources/restart.ts';
import { findLostSettings } from './sources/shadowed.ts';
import { quoteShort, readValues } from './values.ts';

/** Returns the file's text, or the reason why it cannot be read. */
export type ReadFile = (path: string) => { readonly ok: true; readonly text: string } | { readonly ok: false; readonly problem: string };

export interface Configured {
	readonly config: Config;
	/** The options that were set explicitly. */
	readonly settings: readonly Setting[];
	/** Warnings to log at startup. */
	readonly warnings: readonly string[];
}

export type Loaded =
	| ({ readonly kind: 'serve' } & Configured)
	| { readonly kind: 'help' | 'version'; readonly text: string }
	| { readonly kind: 'error'; readonly exitCode: number; readonly line: string };

/** `argv` excludes the node executable and the script. */
export function loadConfig(
	argv: readonly string[],
	environment: Environment,
	readFile: ReadFile,
	hasData: HasData = () => false,
	program: ServerName = 'quorate',
): Loaded {
	const flags = readFlags(argv);
	if (!flags.ok) {
		return toError(flags.problem);
	}
	const infoFlags = flags.value.own.filter(({ name }) => name === 'help' || name === 'help-all' || name === 'version');
	const requested = readValues(infoFlags);
	if (!requested.ok) {
		return toError(requested.problem);
	}
	if (requested.value.help || requested.value['help-all']) {
		return { kind: 'help', text: helpText(program, { isComplete: requested.value['help-all'] }) };
	}
	if (requested.value.version) {
		return { kind: 'version', text: versionText(program) };
	}
	const gathered = gather(flags.value, environment, readFile);
	if (!gathered.ok) {
		return toError(gathered.problem);
	}
	const { settings, beside, warnings } = gathered.value;
	const refused = settings.foreign.find(({ option, text }) => option.refused && text !== '' && !option.harmless.includes(text));
	if (refused !== undefined) {
		return toError({ exit: 'bad_config', line: `${refused.label}: ${quoteShort(refused.text)} is not supported: ${refused.option.why}` });
	}
	const fitted = fitSettings(settings.own);
	const checked = checkForStart(fitted.settings, hasData);
	if (!checked.ok) {
		return toError(checked.problem);
	}
	const isFirstStart = beside.length > 0 && hasData(checked.value.config, fitted.settings) === false;
	const lost = findLostSettings({ inFile: settings.own, beside }, isFirstStart);
	if (lost.length > 0) {
		return toError({ exit: 'bad_config', line: lostLine(configFilePath(flags.value.own, environment), lost) });
	}
	return {
		kind: 'serve',
		config: checked.value.config,
		settings: fitted.settings,
		warnings: [
			...warnings,
			...overriddenLines(settings.own),
			...settings.foreign.flatMap(ignoredLine),
			...fitted.warnings,
			...checked.value.warnings,
		],
	};
}

/** Scripts read the version from the first line, so that line belongs to the program that was called. */
function versionText(program: ServerName): string {
	const own = `quorate Version: ${QUORATE_VERSION}\n`;
	const etcd = `etcd Version: ${ETCD_API_VERSION}\n`;
	return program === 'etcd' ? etcd + own : own + etcd;
}

interface Gathered {
	readonly settings: Settings;
	/** The flags and variables that a configuration file replaces. */
	readonly beside: readonly Setting[];
	readonly warnings: readonly string[];
}

function gather(flags: Settings, environment: Environment, readFile: ReadFile): Result<Gathered> {
	const variables = readEnvironment(environment);
	const path = configFilePath(flags.own, environment);
	if (path !== '') {
		const settings = readConfigSettings(path, readFile);
		const beside = [...flags.own, ...variables.own];
		return settings.ok
			? good({ settings: settings.value, beside, warnings: [...shadowedByFile(path, flags, variables), ...settings.value.warnings] })
			: settings;
	}
	const flagLabels = new Map<string, string>([
		...flags.own.map(({ name, label }) => [name, label] as const),
		...flags.foreign.map(({ option, label }) => [option.name, label] as const),
	]);
	for (const { name, label } of [...variables.own, ...variables.foreign.map(({ option, label }) => ({ name: option.name, label }))]) {
		const flag = flagLabels.get(name);
		if (flag !== undefined) {
			return badConfig(`${flag}: also set by ${label}: use either the flag or the environment variable, not both`);
		}
	}
	const settings = { own: [...flags.own, ...variables.own], foreign: [...flags.foreign, ...variables.foreign], unknown: variables.unknown };
	return good({ settings, beside: [], warnings: settings.unknown.map((name) => `unrecognized environment variable ${name}`) });
}

/** Returns an empty string if no file is configured. */
export function configFilePath(flags: readonly Setting[], environment: Environment): string {
	return flags.find(({ name }) => name === 'config-file')?.text || environment['ETCD_CONFIG_FILE']?.replace(/\r$/, '') || '';
}

export function readConfigSettings(path: string, readFile: ReadFile): Result<FileSettings> {
	const file = readFile(path);
	return file.ok ? readFileSettings(path, file.text) : badConfig(`--config-file: ${quoteShort(path)} cannot be read: ${file.problem}`);
}

function shadowedByFile(path: string, flags: Settings, variables: Settings): string[] {
	const shadowed = [...flags.own, ...flags.foreign, ...variables.own, ...variables.foreign]
		.map(({ label }) => label)
		.filter((label) => label !== '--config-file');
	return shadowed.length === 0 ? [] : [`--config-file: ${path} is used, so these are ignored: ${shadowed.join(', ')}`];
}

/** Omits the values, because a join token is a secret. */
function lostLine(path: string, lost: readonly Setting[]): string {
	const rule = `would be ignored, because --config-file ${path} replaces all flags and variables`;
	return `${lost.map(({ label }) => label).join(', ')}: ${rule}: set ${lost.map(({ name }) => `"${name}:"`).join(', ')} in that file instead`;
}

/** Returns a warning for each value that is lost because the option is set again under another name. */
function overriddenLines(settings: readonly Setting[]): string[] {
	return settings.flatMap(({ name, label, text }) => {
		const last = settings.findLast((setting) => setting.name === name);
		return last === undefined || last.text === text || !isOwnOption(name)
			? []
			: [`${label}: ${quoteShort(text)} is ignored, because ${last.label} sets the same option to ${quoteShort(last.text)}: remove one of them`];
	});
}

/** Returns the warning for an ignored etcd option. A `refused` option reaches this point only with a harmless value, which needs no warning. */
function ignoredLine({ option, label }: ForeignSetting): string[] {
	return option.refused ? [] : [`${label}: ignored: ${option.why}`];
}

export function toError({ exit, line }: ConfigProblem): Extract<Loaded, { kind: 'error' }> {
	return { kind: 'error', exitCode: EXIT_CODES[exit], line: `quorate: ${line.replaceAll('\n', ' ')}` };
}
