/** Lets the commands that only check a configuration accept a launch file (see invocation.ts) in the place of a configuration file. */
import { configFilePath, type ReadFile } from '../load.ts';
import type { Environment } from '../read-environment.ts';
import { FILE_CHARACTERS_MAX, parseYaml } from '../read-file.ts';
import { readFlags } from '../read-flags.ts';
import { badConfig, good, type Result } from '../setting.ts';
import { isEnvironmentFile, readEnvironmentFile } from './environment-file.ts';
import { type FileRead, optionLabels } from './files-read.ts';
import { type Invocation, type LaunchFile, SHARED_WITH_CLIENTS } from './invocation.ts';
import { isManifest, readPodManifest } from './pod-manifest.ts';

export interface Resolved extends Invocation {
	readonly launchFile: FileRead | null;
	/** True if flags were given beside the launch file. */
	readonly hasAppendedFlags: boolean;
	/** The parts of the launch file that were not read, or may not be a member's. */
	readonly unchecked: readonly string[];
}

/** If --config-file names a launch file, replaces that flag with the file's flags and variables. All other errors are left to loadConfig. */
export function resolveLaunchFile(given: Invocation, readFile: ReadFile): Result<Resolved> {
	const unchanged = good({ ...given, launchFile: null, hasAppendedFlags: false, unchecked: [] });
	const flags = readFlags(given.argv);
	const path = flags.ok ? configFilePath(flags.value.own, {}) : '';
	if (!flags.ok || path === '') {
		return unchanged;
	}
	const file = readFile(path);
	const text = file.ok && file.text.length <= FILE_CHARACTERS_MAX ? file.text.replace(/\r\n?/g, '\n') : '';
	const read = readLaunchFile(text, given.environment);
	if (read === null) {
		return unchanged;
	}
	if (!read.ok) {
		return badConfig(`${path}: ${read.problem.line}`);
	}
	const kind = isEnvironmentFile(text) ? 'environment' : 'manifest';
	// As under systemd, the variables of an environment file override the inherited ones. A container inherits none.
	const environment = { ...(kind === 'environment' ? given.environment : {}), ...read.value.environment };
	const labels = optionLabels(read.value);
	const inherited = optionLabels({ argv: [], environment }).filter((name) => !labels.includes(name));
	const others = [...flags.value.own.filter(({ name }) => name !== 'config-file'), ...flags.value.foreign];
	const unchecked = [
		...read.value.unread.map((name) => `the flags in ${name} (in ${path}): if etcd gets them, append them to this command`),
		...read.value.ambiguous.map((name) => `the quotes inside ${name} (in ${path}): they were removed, as by a shell, but systemd keeps them`),
	];
	if (labels.length > 0 && labels.every((label) => SHARED_WITH_CLIENTS.test(label))) {
		unchecked.push(`${path} may be a client's file, because it sets only ${labels.join(', ')}`);
	}
	return good({
		argv: [...read.value.argv, ...others.map((flag) => `${flag.label}=${flag.text}`)],
		environment,
		launchFile: { path, kind, options: labels.length, inherited },
		hasAppendedFlags: others.length > 0,
		unchecked,
	});
}

/** Returns null if the text is not a launch file. */
function readLaunchFile(text: string, environment: Environment): Result<LaunchFile> | null {
	if (/^\[Service\]/m.test(text)) {
		return badConfig('is a systemd unit: pass its EnvironmentFile, or the flags of its ExecStart');
	}
	if (isEnvironmentFile(text)) {
		return readEnvironmentFile(text, environment);
	}
	// A manifest often ends with a document separator.
	const parsed = parseYaml(text.trimEnd().replace(/\n---$/, ''));
	if (!parsed.ok) {
		return /^apiVersion:/m.test(text) ? parsed : null;
	}
	return isManifest(parsed.value.root) ? readPodManifest(parsed.value.root, environment) : null;
}
