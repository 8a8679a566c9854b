/** Lets the commands that only check a configuration accept a launch file (see invocation.ts) in the place of a configuration file. */
import { configFilePath, type ReadFile } from '../load.ts';
import type { Environment } from '../read-environment.ts';
import { FILE_CHARACTERS_MAX, parseYaml } from '../read-file.ts';
import { readFlags } from '../read-flags.ts';
import { badConfig, good, type Result } from '../setting.ts';
import { isEnvironmentFile, readEnvironmentFile } from './environment-file.ts';
import type { Invocation } from './invocation.ts';
import { isManifest, readPodManifest } from './pod-manifest.ts';

export interface Resolved extends Invocation {
	/** The path of the launch file, or null if there is none. */
	readonly launchFile: string | null;
	/** Returns the same text for the given file again, even if that is a pipe. */
	readonly readFile: ReadFile;
}

/** If --config-file names a launch file, replaces that flag with the file's flags and variables. All other errors are left to loadConfig. */
export function resolveLaunchFile(given: Invocation, readOnce: ReadFile): Result<Resolved> {
	const flags = readFlags(given.argv);
	const path = flags.ok ? configFilePath(flags.value.own, {}) : '';
	if (!flags.ok || path === '') {
		return good({ ...given, launchFile: null, readFile: readOnce });
	}
	const file = readOnce(path);
	const readFile: ReadFile = (other) => (other === path ? file : readOnce(other));
	const read = file.ok && file.text.length <= FILE_CHARACTERS_MAX ? readLaunchFile(file.text.replace(/\r\n?/g, '\n'), given.environment) : null;
	if (read === null) {
		return good({ ...given, launchFile: null, readFile });
	}
	if (!read.ok) {
		return badConfig(`${path}: ${read.problem.line}`);
	}
	const others = [...flags.value.own.filter(({ name }) => name !== 'config-file'), ...flags.value.foreign];
	const argv = [...read.value.argv, ...others.map(({ label, text }) => `${label}=${text}`)];
	return good({ argv, environment: read.value.environment, launchFile: path, readFile });
}

/** Returns null if the text is not a launch file. */
function readLaunchFile(text: string, environment: Environment): Result<Invocation> | null {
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
