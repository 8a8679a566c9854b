/** Decides how the leader makes the membership and the cluster record match the StatefulSet. The functions are pure. */
import type { MemberRecord } from '../../state/members/record.ts';
import type { Pods } from './pods.ts';
import { CLUSTER_ID, type ClusterRecord, entriesOf, entryOf, isLost, type PodEntry, podsIn, valueIn, withEntries } from './record.ts';

export interface LeaderView {
	readonly clusterId: string;
	readonly members: readonly MemberRecord[];
	readonly removedIds: readonly string[];
	readonly record: ClusterRecord;
	readonly replicas: number;
}

export type MemberChange =
	| { readonly kind: 'remove'; readonly pod: string; readonly memberId: string; readonly reason: 'volume_lost' | 'scaled_down' }
	| { readonly kind: 'add'; readonly pod: string };

/** Returns the record with the removed members marked and any missing facts added, or null if the record is up to date. */
export function updatedRecord(pods: Pods, { clusterId, members, removedIds, record }: LeaderView): ClusterRecord | null {
	const removed = entriesOf(record)
		.filter(({ state, memberId }) => (state === 'member' || state === 'lost') && removedIds.includes(memberId))
		.map((entry): PodEntry => ({ ...entry, state: 'removed' }));
	// Entries are missing if the ConfigMap was recreated, or if the cluster is older than the ConfigMap.
	const missing = podMembers(pods, members)
		.filter(({ pod, member }) => member.name !== '' && entryOf(record, pod) === null)
		.map(({ pod, member }): PodEntry => ({ pod, state: 'member', memberId: member.id }));
	const isCurrent = removed.length + missing.length === 0 && valueIn(record, CLUSTER_ID) !== '';
	return isCurrent ? null : withEntries({ ...record, [CLUSTER_ID]: clusterId }, ...removed, ...missing);
}

/**
 * Returns the changes in the order in which to try them. A StatefulSet that is scaled to zero is only stopped, and keeps its members. A surplus member
 * in `activeSlots` may still serve clients, and removes itself once it has stopped accepting them.
 */
export function memberChanges(pods: Pods, { members, record, replicas }: LeaderView, activeSlots: readonly number[] = []): readonly MemberChange[] {
	if (replicas === 0) {
		return [];
	}
	const present = podMembers(pods, members);
	const lost = present.filter(({ member }) => isLost(record, member.id));
	const surplus = present.filter((each) => each.ordinal >= replicas && !lost.includes(each) && !activeSlots.includes(each.member.slot));
	const absent = pods.names(replicas).filter((name) => !present.some(({ pod }) => pod === name));
	return [
		...lost.map(({ pod, member }): MemberChange => ({ kind: 'remove', pod, memberId: member.id, reason: 'volume_lost' })),
		...absent.map((pod): MemberChange => ({ kind: 'add', pod })),
		...surplus.map(({ pod, member }): MemberChange => ({ kind: 'remove', pod, memberId: member.id, reason: 'scaled_down' })),
	];
}

/**
 * True if at least half of the voters have lost their volumes, so that no quorum is possible. Because `members` may be outdated, it is also true if
 * the record lists more pods that have lost their data than pods that still have it.
 */
export function isQuorumLost(members: readonly { readonly id: string; readonly learner?: boolean }[], record: ClusterRecord): boolean {
	const voters = members.filter(({ learner }) => learner !== true);
	const isMinority = voters.length > 0 && voters.filter(({ id }) => !isLost(record, id)).length * 2 <= voters.length;
	return isMinority || podsIn(record, 'lost').length > podsIn(record, 'member').length;
}

/** Returns the smallest replica count that includes the pods of all voters. */
export function replicasNeeded(pods: Pods, members: readonly MemberRecord[]): number {
	return Math.max(0, ...podMembers(pods, members).map(({ ordinal, member }) => (member.learner ? 0 : ordinal + 1)));
}

interface PodMember {
	readonly ordinal: number;
	readonly pod: string;
	readonly member: MemberRecord;
}

function podMembers(pods: Pods, members: readonly MemberRecord[]): readonly PodMember[] {
	return members.flatMap((member) => {
		const ordinal = pods.ordinalOf(member);
		return ordinal === null ? [] : { ordinal, pod: pods.nameOf(ordinal), member };
	});
}
