/** Alerts about members that run, but add less fault tolerance than expected: too few, of different versions, cloned or lagging. */

import type { Alert, MemberRow } from '../../protocol/interfaces/dashboard-state.ts';
import { describeGroups, groupsOf } from '../../status/groups.ts';
import { titleOf } from '../../status/member-title.ts';
import { placementOf } from '../../status/placement.ts';

const ENTRIES_BEHIND_MAX = 10_000;

export function membershipAlerts(members: readonly MemberRow[]): readonly Alert[] {
	return [...laggingMembers(members), ...clones(members), ...twoVoters(members), ...versions(members), ...zeroPriorities(members)];
}

function* zeroPriorities(members: readonly MemberRow[]): Iterable<Alert> {
	const voters = placementOf({ members })?.members.filter(({ isLearner }) => !isLearner) ?? [];
	if (voters.length > 1 && voters.every(({ priority }) => priority === 0)) {
		yield {
			name: 'prioritiesZero',
			severity: 'warning',
			member: '',
			what: 'Every voter has --leader-priority 0',
			cause: 'Priority 0 keeps leadership away from a member only if another voter has a higher priority, so any of these members can lead.',
			remedy: 'raise --leader-priority on the members that should lead, and restart them one at a time',
		};
	}
}

function* twoVoters(members: readonly MemberRow[]): Iterable<Alert> {
	if (members.filter(({ learner }) => !learner).length === 2) {
		yield {
			name: 'noReserve',
			severity: 'warning',
			member: '',
			what: 'The cluster has two voting members',
			cause: 'If either fails, the cluster cannot accept writes. Two voters are less available than one.',
			remedy: 'add a third member: quorate ctl member add NAME --peer-urls URL',
		};
	}
}

function* versions(members: readonly MemberRow[]): Iterable<Alert> {
	const groups = groupsOf(members.map((member) => ({ name: titleOf(member), value: member.state?.version })));
	if (groups.length > 1) {
		yield {
			name: 'versionsDiffer',
			severity: 'warning',
			member: '',
			what: 'The members run different versions',
			cause: `${describeGroups(groups)}. They are compatible, but features of the newer version may be unavailable.`,
			remedy: 'finish the upgrade, one member at a time',
		};
	}
}

function* clones(members: readonly MemberRow[]): Iterable<Alert> {
	const links = members.flatMap(({ isStale, state }) => (isStale ? [] : (state?.links ?? [])));
	for (const member of members) {
		const reports = links.flatMap(({ id, clone }) => (id === member.id && clone !== undefined ? [clone] : []));
		const [latest] = reports.sort((a, b) => a.ageMilliseconds - b.ageMilliseconds);
		if (latest !== undefined) {
			const name = titleOf(member);
			yield {
				name: 'cloneRejected',
				severity: 'warning',
				member: member.id,
				what: `A clone of ${name} at ${latest.remote || 'a Unix socket'} was rejected ${Math.round(latest.ageMilliseconds / 1_000)} s ago`,
				cause: `A second process ran on a copy of its data directory. A new copy that starts while ${name} is unreachable could split the cluster. This warning lasts an hour.`,
				remedy: "stop and disable the clone's service, and remove the data directory from any machine image that contains it",
			};
		}
	}
}

function* laggingMembers(members: readonly MemberRow[]): Iterable<Alert> {
	const leader = members.find(({ state, isStale }) => !isStale && state?.role === 'leader')?.state;
	for (const { id, match, isActive } of leader?.progress ?? []) {
		const member = members.find((each) => each.id === id);
		const entries = (leader?.lastIndex ?? 0) - match;
		if (member !== undefined && isActive && entries > ENTRIES_BEHIND_MAX) {
			yield {
				name: 'behind',
				severity: 'warning',
				member: member.id,
				what: `${titleOf(member)} is ${entries} entries behind the leader`,
				cause: 'Until it catches up, it does not count toward the quorum for new writes, and its serializable reads are stale.',
				remedy: 'wait and run doctor again; if the lag does not shrink, check the disk and network of that member',
			};
		}
	}
}
