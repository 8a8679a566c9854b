/** Checks etcd's configuration as a member would at its start. This only reads files, and the temporary member never gets the configuration. */

import { variablesWith } from '../../base/arguments/variables.ts';
import type { Config } from '../../config/config.ts';
import { readConfigFile, readingOnce } from '../../config/file-on-disk.ts';
import type { FileRead } from '../../config/launch/files-read.ts';
import { inspect } from '../../config/launch/inspect.ts';
import { type Invocation, isOptionVariable, optionOfVariable, SHARED_WITH_CLIENTS } from '../../config/launch/invocation.ts';
import type { ReadFile } from '../../config/load.ts';
import type { Environment } from '../../config/read-environment.ts';
import { readFlags } from '../../config/read-flags.ts';
import { checkTlsFiles, type TlsCheck } from '../../daemon/preflight/tls-check.ts';
import { combine, type Problems } from './problems.ts';

export interface ConfigurationCheck extends Problems, Pick<TlsCheck, 'peerTls'> {
	/** Null if etcd's configuration was not given, or is invalid. */
	readonly config: Config | null;
	/** True if flags or a file were appended, and all of them were read. Exported variables alone may be only a part of etcd's configuration. */
	readonly isComplete: boolean;
	readonly files: readonly FileRead[];
}

const NOT_GIVEN = "etcd's configuration and peer certificates: append -- and etcd's flags, or -- --config-file FILE";
const ONLY_VARIABLES = "etcd's flags, because only the exported ETCD_* variables were given: append -- and any flags";

/** A problem that only the exported variables cause is a warning, because the trial's shell may have other variables than etcd, or only some. */
export async function checkConfiguration(given: Invocation): Promise<ConfigurationCheck> {
	const readFile = readingOnce(readConfigFile);
	const withVariables = await checkInvocation(given, readFile);
	if (withVariables.blockers.length === 0) {
		return withVariables;
	}
	const alone = await checkInvocation({ argv: given.argv, environment: {} }, readFile);
	if (given.argv.length > 0 && (alone.config === null || alone.blockers.length > 0)) {
		return withVariables;
	}
	const warnings = withVariables.blockers.map((blocker) => `a blocker if etcd has the ETCD_* variables that are exported here: ${blocker}`);
	return { ...alone, warnings: [...warnings, ...alone.warnings] };
}

async function checkInvocation(given: Invocation, readFile: ReadFile): Promise<ConfigurationCheck> {
	const exported = exportedVariables(given);
	if (given.argv.length === 0 && variablesWith(['ETCD_'], exported).length === 0) {
		return withoutConfig({ unchecked: [NOT_GIVEN] });
	}
	const inspection = inspect({ argv: given.argv, environment: exported }, readFile, () => () => 'unknown');
	const { loaded, files } = inspection;
	const omitted = [...(given.argv.length === 0 ? [ONLY_VARIABLES] : []), ...inspection.unchecked.map((text) => `etcd's configuration: ${text}`)];
	if (loaded.kind === 'error') {
		const line = `etcd's configuration: ${loaded.line.replace(/^quorate: /, '')}`;
		const problems = inspection.isInconclusive ? { unchecked: [...omitted, line] } : { blockers: [line], unchecked: omitted };
		return { ...withoutConfig(problems), config: inspection.partial, files };
	}
	if (loaded.kind !== 'serve') {
		return withoutConfig({ unchecked: [NOT_GIVEN] });
	}
	const { config, warnings } = loaded;
	const { failures, unchecked, peerTls } = await checkTlsFiles(config);
	const advised = unchecked.map((text) => `${text}: run quorate config check on that member's machine`);
	return { config, isComplete: omitted.length === 0, files, peerTls, blockers: failures, warnings, unchecked: [...omitted, ...advised] };
}

function withoutConfig(problems: Partial<Problems>): ConfigurationCheck {
	return { ...combine(problems), config: null, isComplete: false, files: [], peerTls: null };
}

/** Omits the variables that cannot be part of a running etcd's configuration: those of other programs, and those that conflict with its flags. */
function exportedVariables({ argv, environment }: Invocation): Environment {
	const flags = readFlags(argv);
	const options = flags.ok ? [...flags.value.own, ...flags.value.foreign.map(({ option }) => option)].map(({ name }): string => name) : [];
	if (argv.length > 0) {
		// An exported ETCD_CONFIG_FILE would override all the flags that the user has asked to check.
		options.push('config-file');
	}
	const isOfServer = variablesWith(['ETCD_'], environment).some(([name]) => isOptionVariable(name) && !SHARED_WITH_CLIENTS.test(name));
	const isKept = (name: string): boolean =>
		name.startsWith('ETCD_') ? isOfServer && isOptionVariable(name) && !options.includes(optionOfVariable(name) ?? '') : !name.startsWith('QUORATE_');
	return Object.fromEntries(Object.entries(environment).filter(([name]) => isKept(name)));
}
