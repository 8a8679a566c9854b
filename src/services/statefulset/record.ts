/**
 * The cluster record: the data of the ConfigMap in which the pods of a StatefulSet note the cluster's ID and the state of each pod's volume. The
 * record outlives the volumes, so an empty volume is never mistaken for a new installation. See docs/internals/statefulset.md.
 */

/** The keys and values of the ConfigMap. Apart from the four keys below, each key is the name of a pod, or that name with ADDRESS. */
export type ClusterRecord = Readonly<Record<string, string>>;

export const CLUSTER_ID = 'cluster-id';
/** Set by the operator to the name of the pod from whose data the cluster is rebuilt. */
export const RECOVER_FROM = 'recover-from';
/** Set by the operator to "latest", a backup's name or a point in time. */
export const RESTORE_FROM = 'restore-from';
/** The IDs of all superseded members. They have their own key, because a pod's entry is overwritten when the pod joins as a new member. */
const SUPERSEDED_IDS = 'superseded-ids';
const SUPERSEDED_IDS_MAX = 200;
const ADDRESS = '.address';
/** A pod's value while it waits for the cluster to be founded. */
export const EMPTY = 'empty';

/**
 * member: the pod's volume has the data of this member. lost: the pod started without that data. removed: the cluster has removed the member.
 * superseded: a recovery has rebuilt the cluster without the member.
 */
const STATES = ['member', 'lost', 'removed', 'superseded'] as const;
export type VolumeState = (typeof STATES)[number];

export interface PodEntry {
	readonly pod: string;
	readonly state: VolumeState;
	readonly memberId: string;
}

/** Returns null if the record names no member for the pod. */
export function entryOf(record: ClusterRecord, pod: string): PodEntry | null {
	const [, word, memberId] = /^(\w+) ([0-9a-f]{1,16})$/.exec(record[pod] ?? '') ?? [];
	const state = STATES.find((each) => each === word);
	return state === undefined || memberId === undefined ? null : { pod, state, memberId };
}

export function entriesOf(record: ClusterRecord): readonly PodEntry[] {
	return Object.keys(record)
		.sort()
		.flatMap((pod) => entryOf(record, pod) ?? []);
}

export function podsIn(record: ClusterRecord, state: VolumeState): readonly string[] {
	return entriesOf(record).flatMap((entry) => (entry.state === state ? entry.pod : []));
}

export function isLost(record: ClusterRecord, memberId: string): boolean {
	return entriesOf(record).some((entry) => entry.state === 'lost' && entry.memberId === memberId);
}

export function isSuperseded(record: ClusterRecord, memberId: string): boolean {
	return supersededIds(record).includes(memberId);
}

/** Marks the members of all pods but `kept` as outdated, so that they never start again even if their volumes return. */
export function supersedeOthers(record: ClusterRecord, kept: string): ClusterRecord {
	const others = entriesOf(record).filter(({ pod, state }) => pod !== kept && state !== 'removed');
	const ids = [...new Set([...supersededIds(record), ...others.map(({ memberId }) => memberId)])].slice(-SUPERSEDED_IDS_MAX);
	const listed = ids.length === 0 ? record : { ...record, [SUPERSEDED_IDS]: ids.join(' ') };
	return withEntries(listed, ...others.map((entry) => ({ ...entry, state: 'superseded' as const })));
}

function supersededIds(record: ClusterRecord): readonly string[] {
	return record[SUPERSEDED_IDS]?.split(' ') ?? [];
}

export function withEntries(record: ClusterRecord, ...entries: readonly PodEntry[]): ClusterRecord {
	return { ...record, ...Object.fromEntries(entries.map(({ pod, state, memberId }) => [pod, `${state} ${memberId}`])) };
}

/** Returns the IP address that each pod has announced. */
export function addressesIn(record: ClusterRecord): ReadonlyMap<string, string> {
	return new Map(Object.entries(record).flatMap(([key, address]) => (key.endsWith(ADDRESS) ? [[key.slice(0, -ADDRESS.length), address]] : [])));
}

export function withAddress(record: ClusterRecord, { pod, address }: { readonly pod: string; readonly address: string }): ClusterRecord {
	return { ...record, [pod + ADDRESS]: address };
}

export function withoutKey(record: ClusterRecord, key: string): ClusterRecord {
	return Object.fromEntries(Object.entries(record).filter(([each]) => each !== key));
}

/** Returns an empty string if the key is not set. */
export function valueIn(record: ClusterRecord, key: typeof CLUSTER_ID | typeof RECOVER_FROM | typeof RESTORE_FROM): string {
	return record[key]?.trim() ?? '';
}
