/**
 * Decides what a pod of a StatefulSet does before its member starts. The functions are pure. The caller performs the step, reads the cluster record
 * again, and repeats until the step is `start`.
 */
import type { ReportedCluster, ReportedMember } from '../../state/members/joining.ts';
import { recoveryAdvice } from './advice.ts';
import { isQuorumLost } from './leader-plan.ts';
import type { Pods } from './pods.ts';
import {
	CLUSTER_ID,
	type ClusterRecord,
	EMPTY,
	entriesOf,
	entryOf,
	isSuperseded,
	podsIn,
	RECOVER_FROM,
	RESTORE_FROM,
	valueIn,
	withEntries,
} from './record.ts';

export interface MemberIds {
	readonly clusterId: string;
	readonly memberId: string;
}

export type StartupStep =
	| { readonly kind: 'start' }
	| { readonly kind: 'write'; readonly record: ClusterRecord }
	/** `reason` is a constant log message. */
	| { readonly kind: 'wait'; readonly reason: string; readonly detail: string }
	/** Moves the data directory away, so that the pod joins as a new member. */
	| { readonly kind: 'set_aside'; readonly state: 'removed' | 'superseded' }
	| { readonly kind: 'recover' }
	| { readonly kind: 'found' }
	| { readonly kind: 'restore'; readonly from: string }
	| { readonly kind: 'join'; readonly member: ReportedMember; readonly report: ReportedCluster };

export interface EmptyPodView {
	readonly record: ClusterRecord;
	readonly replicas: number;
	/** The member lists of the pods that responded. */
	readonly reports: readonly ReportedCluster[];
}

/** The next step of a pod whose volume has the data of the member `own`. */
export function planWithData(pods: Pods, own: MemberIds, record: ClusterRecord): StartupStep {
	const entry = entryOf(record, pods.name);
	const isOwn = entry?.memberId === own.memberId;
	if (isSuperseded(record, own.memberId)) {
		return { kind: 'set_aside', state: 'superseded' };
	}
	if (isOwn && entry.state === 'removed') {
		return { kind: 'set_aside', state: 'removed' };
	}
	const recorded = valueIn(record, CLUSTER_ID);
	if (recorded !== '' && recorded !== own.clusterId) {
		const ids = `The volume belongs to cluster ${own.clusterId}, but the ConfigMap ${pods.configMap} names cluster ${recorded}.`;
		return wait('the volume belongs to another cluster', `${ids} Attach the right volume, or delete this pod and its PersistentVolumeClaim`);
	}
	if (recorded === '' || !isOwn || entry.state !== 'member') {
		return { kind: 'write', record: claim(pods, own, record) };
	}
	return valueIn(record, RECOVER_FROM) === pods.name ? { kind: 'recover' } : { kind: 'start' };
}

/** Returns a copy of the record in which this pod's volume is assigned to the given member and cluster. */
export function claim({ name }: Pods, { clusterId, memberId }: MemberIds, record: ClusterRecord): ClusterRecord {
	return withEntries({ ...record, [CLUSTER_ID]: clusterId }, { pod: name, state: 'member', memberId });
}

/** The next step of a pod whose volume has no data. */
export function planWhenEmpty(pods: Pods, view: EmptyPodView): StartupStep {
	const { record, replicas } = view;
	const entry = entryOf(record, pods.name);
	if (entry?.state === 'member') {
		// The member has forgotten its votes and its log, so its ID must never be used again.
		return { kind: 'write', record: withEntries(record, { ...entry, state: 'lost' }) };
	}
	if (pods.ordinal >= replicas) {
		return wait('this pod is beyond the replica count', `The StatefulSet ${pods.set} has ${replicas} replicas`);
	}
	return valueIn(record, CLUSTER_ID) === '' ? planFounding(pods, view) : planJoining(pods, view);
}

/** The record may have been deleted while volumes were kept, so the cluster is founded only after every pod has reported an empty volume. */
function planFounding(pods: Pods, { record, replicas, reports }: EmptyPodView): StartupStep {
	if (record[pods.name] === undefined) {
		return { kind: 'write', record: { ...record, [pods.name]: EMPTY } };
	}
	if (reports.length > 0 || entriesOf(record).length > 0) {
		return wait('waiting for a member to record the cluster ID', `A cluster exists, but the ConfigMap ${pods.configMap} has no ${CLUSTER_ID}`);
	}
	const silent = pods.names(replicas).filter((pod) => record[pod] !== EMPTY);
	if (silent.length > 0) {
		return wait('waiting for all pods to start before the cluster is founded', `Not started yet: ${silent.join(', ')}`);
	}
	if (pods.ordinal !== 0) {
		return wait('waiting for the first pod to found the cluster', pods.nameOf(0));
	}
	const from = valueIn(record, RESTORE_FROM);
	return from === '' ? { kind: 'found' } : { kind: 'restore', from };
}

function planJoining(pods: Pods, { record, reports: all }: EmptyPodView): StartupStep {
	const reports = all.filter(({ clusterId }) => clusterId === valueIn(record, CLUSTER_ID));
	const former = entryOf(record, pods.name)?.memberId;
	// A lagging peer may list this pod's former member, even as one that has not started.
	const listed = reports.flatMap((report) =>
		report.members.filter((member) => pods.ordinalOf(member) === pods.ordinal && member.id !== former).map((member) => ({ member, report })),
	);
	const started = listed.find(({ member }) => member.name !== '');
	if (started !== undefined) {
		return { kind: 'write', record: withEntries(record, { pod: pods.name, state: 'lost', memberId: started.member.id }) };
	}
	const [first] = listed;
	if (first !== undefined && listed.every(({ member }) => member.id === first.member.id)) {
		return { kind: 'join', ...first };
	}
	const from = valueIn(record, RESTORE_FROM);
	const survivors = podsIn(record, 'member');
	if (from !== '' && pods.ordinal === 0) {
		if (survivors.length === 0 && reports.length === 0) {
			return { kind: 'restore', from };
		}
		const rule = `${RESTORE_FROM} takes effect only when no pod has data. Delete these pods and their PersistentVolumeClaims, or remove the key`;
		return wait('waiting for all volumes to be empty before the restore', `${rule}: ${survivors.join(', ')}`);
	}
	const lost = podsIn(record, 'lost');
	// If no peer responds, decide from the record alone. That is less exact, because the record does not distinguish voters from learners.
	const isStuck = reports.length > 0 ? reports.every(({ members }) => isQuorumLost(members, record)) : lost.length >= Math.max(1, survivors.length);
	return isStuck
		? wait('the cluster has lost its quorum, and waits for the operator', recoveryAdvice(pods, record))
		: wait('waiting for the leader to add this pod', `${reports.length} other pods respond. A majority of the voters must be running`);
}

function wait(reason: string, detail: string): StartupStep {
	return { kind: 'wait', reason, detail };
}
