/**
 * Decides whether a member with an empty data directory may start, based on what its peers report. A joining member also learns its member ID and
 * slot (Raft ID) here. A member that has run before is rejected: it has forgotten its votes and acknowledged entries, which is unsafe in Raft.
 */

import { FatalError } from '../../base/exit-codes.ts';
import { areSameUrls } from '../../base/ip-address.ts';
import { NOT_RESTORED } from './restored-state.ts';

/** A member as reported by a peer. */
export interface ReportedMember {
	readonly id: string;
	readonly slot: number;
	/** Empty until the member has started for the first time. */
	readonly name: string;
	readonly peerUrls: readonly string[];
	/** Absent for a voter. */
	readonly learner?: boolean;
}

export type MemberNames = Pick<ReportedMember, 'id' | 'name'>;

export interface ReportedCluster {
	readonly clusterId: string;
	readonly members: readonly ReportedMember[];
	/** True if the responding member does not serve the v2 API. Defaults to false. */
	readonly isV2Disabled?: boolean;
	/** True if the data of the cluster came from etcd, so that v2 writes are forwarded by default. */
	readonly forwardsV2?: boolean;
	/** Identifies the snapshot or backup from which the responding member's cluster was restored (restored-state.ts). */
	readonly restoredState?: string;
}

export interface PeerResponse {
	/** The peer URL at which the report was fetched. */
	readonly url: string;
	readonly report: ReportedCluster;
}

/** The values of --name and --initial-cluster. */
export interface JoiningMember {
	readonly name: string;
	readonly initialCluster: readonly { readonly name: string; readonly urls: readonly string[] }[];
	/** True if `initialCluster` comes from a join token and may be outdated, so that only this member's entry must match. Defaults to false. */
	readonly isOldList?: boolean;
}

export type JoinMatch =
	{ readonly ok: true; readonly member: ReportedMember; readonly clusterId: string } | { readonly ok: false; readonly problem: string };

/** Finds the joining member in one peer's report, or describes the mismatch. */
export function matchMember({ name, initialCluster, isOldList = false }: JoiningMember, { clusterId, members }: ReportedCluster): JoinMatch {
	if (!isOldList && members.length !== initialCluster.length) {
		return refused(`member count is unequal: the cluster has ${members.length} members, the list has ${initialCluster.length}`);
	}
	const unmatched = initialCluster.find(({ urls }) => find(members, urls) === undefined);
	if (!isOldList && unmatched !== undefined) {
		return refused(`unmatched member while checking PeerURLs: no member of the cluster has ${unmatched.urls.join()} (${unmatched.name})`);
	}
	const member = find(members, initialCluster.find((each) => each.name === name)?.urls ?? []);
	return member === undefined ? refused(`this member (${name}) is not in the cluster`) : { ok: true, member, clusterId };
}

/**
 * Finds the joining member in all reports, or returns null if no report matches. Throws if any peer knows that the member has run before. Returns a
 * mismatch if the reports disagree on the ID: a lagging peer may still list a removed member with the same URLs, whose ID must not be reused.
 */
export function agreedMatch(joining: JoiningMember, reports: readonly ReportedCluster[]): JoinMatch | null {
	const matches = reports.map((each) => matchMember(joining, each)).filter((match) => match.ok);
	const first = matches[0];
	if (first === undefined) {
		return null;
	}
	if (matches.some(({ member }) => member.id !== first.member.id)) {
		return refused(`the peers report different member IDs for its URLs: ${[...new Set(matches.map(({ member }) => member.id))].join(', ')}`);
	}
	refuseIfStarted(first.member.id, reports);
	return first;
}

/** Called before bootstrapping a cluster. Throws if a peer reports that this member has run in the cluster or was removed, or if the peer was restored. */
export function refuseIfFounded(own: { readonly memberId: string; readonly clusterId: string }, reports: readonly ReportedCluster[]): void {
	refuseIfStarted(own.memberId, reports);
	for (const { clusterId, members, restoredState = NOT_RESTORED } of reports) {
		// A peer that has not opened its store yet reports no members.
		if (clusterId === own.clusterId && members.length > 0 && !members.some(({ id }) => id === own.memberId)) {
			throw new FatalError('member_removed', `member ${own.memberId} has been removed from cluster ${clusterId}, of which it was an initial member`);
		}
		// A majority of empty founders would otherwise serve an empty store, and end the restored member.
		if (clusterId === own.clusterId && restoredState !== NOT_RESTORED) {
			const fact = `this member has no data, but another member of cluster ${clusterId} was restored from (${restoredState})`;
			throw new FatalError('data_dir_foreign', `${fact}: run quorate import here too, with the same backup and options`);
		}
	}
}

/**
 * True if the voters that list a joining member without a name overlap with every quorum that could have committed its name. The member has then not
 * run before. Otherwise it must abstain from elections (src/raft/abstention.ts).
 */
export function isConfirmedAsNew(memberId: string, responses: readonly PeerResponse[]): boolean {
	const informed = responses.filter(({ report }) => report.members.some(({ id }) => id === memberId));
	const hasResponded = ({ peerUrls }: ReportedMember): boolean => informed.some(({ url }) => peerUrls.some((each) => areSameUrls([each], [url])));
	const isCovered = ({ members }: ReportedCluster): boolean => {
		const voters = members.filter(({ learner }) => learner !== true);
		// Two voters cannot lose a minority, and need both votes.
		return voters.length <= 2 || voters.filter(hasResponded).length >= voters.length / 2;
	};
	return informed.length > 0 && informed.every(({ report }) => isCovered(report));
}

export function dataLostError({ id, name }: MemberNames): FatalError {
	const remedy = `if the data is lost, move the directory aside, and run 'quorate member replace ${name}' on the host of another member`;
	return new FatalError('member_known', `member ${id} has already been bootstrapped, but its data is not in this data directory: ${remedy}`);
}

/** Returns the member's record from a report that has its name, or null. */
export function findStarted(memberId: string, reports: readonly ReportedCluster[]): ReportedMember | null {
	return reports.flatMap(({ members }) => members).find(({ id, name }) => id === memberId && name !== '') ?? null;
}

function refuseIfStarted(memberId: string, reports: readonly ReportedCluster[]): void {
	const known = findStarted(memberId, reports);
	if (known !== null) {
		throw dataLostError(known);
	}
}

function refused(problem: string): JoinMatch {
	return { ok: false, problem };
}

/** The exact spelling comes first, because a cluster accepts two members whose URLs differ only in the spelling of an address. */
function find(members: readonly ReportedMember[], urls: readonly string[]): ReportedMember | undefined {
	const wanted = [...urls].sort().join();
	return members.find(({ peerUrls }) => [...peerUrls].sort().join() === wanted) ?? members.find(({ peerUrls }) => areSameUrls(peerUrls, urls));
}
