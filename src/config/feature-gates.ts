/** Parses etcd's --feature-gates, and explains why most gates have no effect in quorate. */

import type { Config } from './config.ts';
import type { BrokenRule } from './setting.ts';
import { splitList, type Values } from './values.ts';

/** Maps each gate to the reason why it has no effect, or to null if it works as in etcd. */
const GATES: ReadonlyMap<string, string | null> = new Map([
	['InitialCorruptCheck', null],
	['StopGRPCServiceOnDefrag', 'defragmentation does not block requests'],
	['CompactHashCheck', 'compaction hashes are always compared, unless --compact-hash-check-time is 0'],
	['TxnModeWriteWithSharedBuffer', 'quorate uses a different storage engine'],
	['LeaseCheckpoint', 'the remaining TTL of leases is always replicated'],
	['LeaseCheckpointPersist', 'the remaining TTL of leases is always replicated'],
	['SetMemberLocalAddr', 'the operating system chooses the source address of peer connections'],
	['FastLeaseKeepAlive', 'keep-alives never need a log entry'],
	['PriorityRequest', 'lease revocations are never delayed'],
	['AllAlpha', 'InitialCorruptCheck is the only alpha gate that has an effect: set it explicitly'],
	['AllBeta', 'no beta gate has an effect'],
]);
const TRUE = ['1', 't', 'T', 'true', 'TRUE', 'True'];
const FALSE = ['0', 'f', 'F', 'false', 'FALSE', 'False'];

/** Whether this member provides the behavior that an etcd feature gate controls. This can differ from the value given in --feature-gates. */
export interface Feature {
	readonly name: string;
	/** The feature's maturity in etcd. */
	readonly stage: 'ALPHA' | 'BETA';
	readonly isOn: boolean;
}

export function featuresOf(config: Pick<Config, 'compactHashCheckTime' | 'initialCorruptCheck'>): readonly Feature[] {
	return [
		{ name: 'AllAlpha', stage: 'ALPHA', isOn: false },
		{ name: 'AllBeta', stage: 'BETA', isOn: false },
		{ name: 'CompactHashCheck', stage: 'ALPHA', isOn: config.compactHashCheckTime > 0 },
		{ name: 'FastLeaseKeepAlive', stage: 'BETA', isOn: true },
		{ name: 'InitialCorruptCheck', stage: 'ALPHA', isOn: config.initialCorruptCheck },
		{ name: 'LeaseCheckpoint', stage: 'ALPHA', isOn: true },
		{ name: 'LeaseCheckpointPersist', stage: 'ALPHA', isOn: true },
		{ name: 'PriorityRequest', stage: 'ALPHA', isOn: true },
		{ name: 'SetMemberLocalAddr', stage: 'ALPHA', isOn: false },
		{ name: 'StopGRPCServiceOnDefrag', stage: 'ALPHA', isOn: false },
		{ name: 'TxnModeWriteWithSharedBuffer', stage: 'BETA', isOn: false },
	];
}

type Read = { readonly gates: ReadonlyMap<string, boolean> } | { readonly rule: string };

export function brokenGates(values: Values): BrokenRule | null {
	const read = readGates(values['feature-gates']);
	if ('rule' in read) {
		return { option: 'feature-gates', rule: read.rule };
	}
	if (read.gates.get('LeaseCheckpointPersist') === true && read.gates.get('LeaseCheckpoint') !== true) {
		return { option: 'feature-gates', rule: 'has LeaseCheckpointPersist=true, which requires LeaseCheckpoint=true' };
	}
	return null;
}

/** Combines the values of a repeated --feature-gates, as etcd does: the later value overrides only the gates that it names. */
export function joinGates({ earlier, later }: { readonly earlier: string; readonly later: string }): string {
	return [...splitList(earlier), ...splitList(later)].join(',');
}

/** `values` must already be validated. */
export function isGateEnabled(values: Values, gate: string): boolean {
	const read = readGates(values['feature-gates']);
	return 'gates' in read && read.gates.get(gate) === true;
}

export function gateWarnings(values: Values): readonly string[] {
	const read = readGates(values['feature-gates']);
	const names = 'gates' in read ? [...read.gates.keys()] : [];
	return names.flatMap((name) => {
		const why = GATES.get(name) ?? null;
		return why === null ? [] : [`--feature-gates: ${name}: has no effect: ${why}`];
	});
}

function readGates(text: string): Read {
	const gates = new Map<string, boolean>();
	for (const entry of splitList(text)) {
		const [name = '', value] = entry.split('=').map((each) => each.trim());
		if (!GATES.has(name)) {
			return { rule: `has the unrecognized feature gate ${JSON.stringify(name)}: known gates are ${[...GATES.keys()].join(', ')}` };
		}
		if (value === undefined || !(TRUE.includes(value) || FALSE.includes(value))) {
			return { rule: `must specify ${name}=true or ${name}=false` };
		}
		gates.set(name, TRUE.includes(value));
	}
	return { gates };
}
