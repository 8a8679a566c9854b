/** Checks etcd's configuration as a member would at its start. This only reads files, and the temporary member never gets the configuration. */
import { checkTlsFiles, type TlsCheck } from '../../admin/preflight/tls-check.ts';
import { variablesWith } from '../../base/arguments/variables.ts';
import type { Config } from '../../config/config.ts';
import { readConfigFile } from '../../config/file-on-disk.ts';
import { type Invocation, isOptionVariable, optionOfVariable } from '../../config/launch/invocation.ts';
import { resolveLaunchFile } from '../../config/launch/resolve.ts';
import { loadConfig, type ReadFile } from '../../config/load.ts';
import type { Environment } from '../../config/read-environment.ts';
import { readFlags } from '../../config/read-flags.ts';
import { combine, type Problems } from './problems.ts';

export interface ConfigurationCheck extends Problems, Pick<TlsCheck, 'peerTls'> {
	/** Null if etcd's configuration was not given, or is invalid. */
	readonly config: Config | null;
	/** False unless `config` includes appended flags or a file. Exported variables alone may be only a part of etcd's configuration. */
	readonly isComplete: boolean;
}

const NOT_GIVEN = "etcd's configuration and peer certificates: append -- and etcd's flags, or -- --config-file FILE";
const ONLY_VARIABLES = "etcd's flags, because only the exported ETCD_* variables were given: append -- and any flags";
/** Clients such as Calico use these names for their own settings. */
const SHARED_WITH_CLIENTS = /^ETCD_(?:(?:CERT|KEY|CA|TRUSTED_CA)_FILE|DISCOVERY_SRV)$/;

/** A problem that only the exported variables cause is a warning, because the trial's shell may have other variables than etcd, or only some. */
export async function checkConfiguration(given: Invocation): Promise<ConfigurationCheck> {
	// Each file is read only once, because it may be a pipe.
	const files = new Map<string, ReturnType<ReadFile>>();
	const withVariables = await checkInvocation(given, files);
	if (withVariables.blockers.length === 0) {
		return withVariables;
	}
	const alone = await checkInvocation({ argv: given.argv, environment: {} }, files);
	if (given.argv.length > 0 && (alone.config === null || alone.blockers.length > 0)) {
		return withVariables;
	}
	const warnings = withVariables.blockers.map((blocker) => `a blocker if etcd has the ETCD_* variables that are exported here: ${blocker}`);
	return { ...alone, warnings: [...warnings, ...alone.warnings] };
}

async function checkInvocation(given: Invocation, files: Map<string, ReturnType<ReadFile>>): Promise<ConfigurationCheck> {
	const exported = exportedVariables(given);
	if (given.argv.length === 0 && variablesWith(['ETCD_'], exported).length === 0) {
		return withoutConfig({ unchecked: [NOT_GIVEN] });
	}
	let isUnreadable = false;
	const readFile: ReadFile = (path) => {
		const file = files.get(path) ?? readConfigFile(path);
		files.set(path, file);
		isUnreadable ||= !file.ok;
		return file;
	};
	const resolved = resolveLaunchFile({ argv: given.argv, environment: exported }, readFile);
	if (!resolved.ok) {
		return withoutConfig({ unchecked: [`etcd's configuration: ${resolved.problem.line}`] });
	}
	const omitted = given.argv.length === 0 ? [ONLY_VARIABLES] : [];
	const loaded = loadConfig(resolved.value.argv, resolved.value.environment, resolved.value.readFile, () => true);
	if (loaded.kind === 'error') {
		const lines = [`etcd's configuration: ${loaded.line.replace(/^quorate: /, '')}`];
		return withoutConfig(isUnreadable ? { unchecked: lines } : { blockers: lines, unchecked: omitted });
	}
	if (loaded.kind !== 'serve') {
		return withoutConfig({ unchecked: [NOT_GIVEN] });
	}
	const { config, warnings } = loaded;
	const { failures, unchecked, peerTls } = await checkTlsFiles(config);
	const advised = unchecked.map((text) => `${text}: run quorate config check on that member's machine`);
	return { config, isComplete: given.argv.length > 0, peerTls, blockers: failures, warnings, unchecked: [...omitted, ...advised] };
}

function withoutConfig(problems: Partial<Problems>): ConfigurationCheck {
	return { ...combine(problems), config: null, isComplete: false, peerTls: null };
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
