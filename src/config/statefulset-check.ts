/** Validates --statefulset against the other options. */
import type { OptionName } from './options/table.ts';
import type { BrokenRule } from './setting.ts';
import type { Values } from './values.ts';

/** These options choose the members in another way, or keep state that would not follow a replaced data directory. */
const CONFLICTS = [
	'initial-cluster',
	'discovery',
	'discovery-srv',
	'discovery-token',
	'join',
	'join-token',
	'force-new-cluster',
	'read-replica',
	'peer-auto-tls',
	'wal-dir',
] as const satisfies readonly OptionName[];

export function brokenStatefulSet(values: Values): BrokenRule | null {
	const { statefulset, name } = values;
	if (values['restore-from'] !== '' && (statefulset === '' || values['backup-target'] === '')) {
		return { option: 'restore-from', rule: 'requires --statefulset and --backup-target; on a machine, use quorate import' };
	}
	if (statefulset === '') {
		return null;
	}
	if (!/^[a-z0-9]([a-z0-9-]*[a-z0-9])?$/.test(statefulset)) {
		return { option: 'statefulset', rule: 'must be the name of a StatefulSet: lowercase letters, digits and "-"' };
	}
	if (!new RegExp(`^${statefulset}-(0|[1-9]\\d*)$`).test(name)) {
		return { option: 'name', rule: `must be the name of a pod of --statefulset, such as ${statefulset}-0` };
	}
	const [url = '', ...more] = values['initial-advertise-peer-urls'];
	if (more.length > 0 || !new RegExp(`^https?://${name}\\.`).test(url)) {
		const rule = `must be one URL with the pod's DNS name (${name}.SERVICE...), from which --statefulset derives the URLs of the other pods`;
		return { option: 'initial-advertise-peer-urls', rule };
	}
	const conflict = CONFLICTS.find((option) => isSet(values[option]));
	return conflict === undefined ? null : { option: conflict, rule: 'cannot be combined with --statefulset' };
}

function isSet(value: boolean | string | readonly unknown[]): boolean {
	return typeof value === 'boolean' ? value : value.length > 0;
}
