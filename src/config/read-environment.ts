/** Reads options from ETCD_* environment variables, and quorate's own options from QUORATE_*. An empty variable counts as unset, as in etcd. */
import { type Environment, variableName, variablesWith } from '../base/arguments/variables.ts';
import { foreignOption, foreignOptionNames } from './options/foreign.ts';
import { ALIASES, environmentName, FORMERLY_ETCD, OPTION_NAMES, type OptionName, optionSpec } from './options/table.ts';
import type { ForeignSetting, Setting, Settings } from './setting.ts';

export type { Environment };

const OPTION_BY_VARIABLE: ReadonlyMap<string, OptionName> = new Map([
	...OPTION_NAMES.filter((name) => optionSpec(name).flagOnly !== true).map((name) => [environmentName(name), name] as const),
	...[...ALIASES].map(([alias, name]) => [environmentName(name, alias), name] as const),
	...FORMERLY_ETCD.map((name) => [variableName('ETCD_', name), name] as const),
]);
/** ETCD_CONFIG_FILE is read by loadConfig. ETCD_UNSUPPORTED_ARCH is an etcd startup switch with no meaning here. */
const NOT_OPTIONS: ReadonlySet<string> = new Set(['ETCD_CONFIG_FILE', 'ETCD_UNSUPPORTED_ARCH']);

export function readEnvironment(environment: Environment): Settings {
	const own: Setting[] = [];
	const foreign: ForeignSetting[] = [];
	const unknown: string[] = [];
	// The last setting of an option counts, so its QUORATE_ variable overrides its ETCD_ variable.
	for (const [variable, text] of ['ETCD_', 'QUORATE_'].flatMap((prefix) => variablesWith([prefix], environment))) {
		if (NOT_OPTIONS.has(variable)) {
			continue;
		}
		const name = OPTION_BY_VARIABLE.get(variable);
		if (name !== undefined) {
			own.push({ name, text, label: variable });
			continue;
		}
		const foreignMatch = foreignOption(foreignOptionNames().find((each) => variableName('ETCD_', each) === variable) ?? '');
		if (foreignMatch === null) {
			unknown.push(variable);
		} else {
			foreign.push({ option: foreignMatch, text, label: variable });
		}
	}
	return { own, foreign, unknown };
}
