/** At every startup, merges the options that a member received when it joined (daemon/join-by-token.ts) into its configuration. Local options win. */
import { FatalError } from '../../base/exit-codes.ts';
import type { Configured } from '../../config/load.ts';
import type { OptionName } from '../../config/options/table.ts';
import type { Setting } from '../../config/setting.ts';
import { checkForStart } from '../../config/sources/restart.ts';
import { hasJoined, readJoined } from '../../storage/data-dir/joined-file.ts';
import { hasData } from './has-data.ts';

const LABEL = '--join';
/** Groups of options that depend on or exclude each other. If one option is set locally, no option in its group is inherited from the cluster. */
const GROUPS: readonly (readonly OptionName[])[] = [
	['cert-file', 'key-file', 'auto-tls'],
	['peer-cert-file', 'peer-key-file', 'peer-auto-tls'],
	['client-cert-allowed-cn', 'client-cert-allowed-hostname'],
	['peer-cert-allowed-cn', 'peer-cert-allowed-hostname'],
];
/** These conflict with --tls-min-version=TLS1.3. */
const TLS_12_OPTIONS: readonly OptionName[] = ['cipher-suites', 'tls-max-version'];

/** Returns the option's raw text, or an empty string if it was not set. */
export function textOf({ settings }: Pick<Configured, 'settings'>, name: OptionName): string {
	return settings.find((setting) => setting.name === name)?.text ?? '';
}

/** Returns --data-dir if it is set. Otherwise the default is NAME.quorate, where NAME is the member name at the start of the join token, if any. */
export function directoryOf(configured: Configured): string {
	const [, name] = /^\s*([^:]+):/.exec(textOf(configured, 'join-token')) ?? [];
	return textOf(configured, 'data-dir') || (name === undefined ? configured.config.dataDir : `${name}.quorate`);
}

/** For dry runs: returns the configuration unchanged if the member has not joined yet. */
export function withJoinedIfAny(configured: Configured): Configured {
	const directory = directoryOf(configured);
	return hasJoined(directory) ? withJoined(configured, directory) : configured;
}

export function withJoined(configured: Configured, directory: string): Configured {
	const { settings, warnings } = configured;
	const options = { ...readJoined(directory)?.options, 'data-dir': directory };
	const given = new Set<string>(settings.filter(({ text }) => text !== '').map(({ name }) => name));
	const own = [
		...GROUPS.filter((names) => names.some((name) => given.has(name))).flat(),
		...(textOf(configured, 'tls-min-version') === 'TLS1.3' ? TLS_12_OPTIONS : []),
		// The inherited backup options may not suit another target.
		...(given.has('backup-target') ? Object.keys(options).filter((name) => name.startsWith('backup-')) : []),
	];
	const more = Object.entries(options)
		.filter(([name]) => !given.has(name) && !own.some((each) => each === name))
		.map(([name, text]): Setting => ({ name: name as OptionName, text, label: `${name} (from ${LABEL})` }));
	const all = [...settings.filter(({ name }) => given.has(name)), ...more];
	const checked = checkForStart(all, hasData);
	if (!checked.ok) {
		throw new FatalError('bad_config', checked.problem.line);
	}
	// Drop the earlier validation warnings: the inherited options may have resolved them.
	const alone = checkForStart(settings, hasData);
	const superseded = new Set(alone.ok ? alone.value.warnings : []);
	const kept = warnings.filter((warning) => !superseded.has(warning));
	return { config: checked.value.config, settings: all, warnings: [...kept, ...checked.value.warnings] };
}
