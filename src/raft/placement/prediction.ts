/**
 * Predicts the mean write latency with a given member as leader, in milliseconds. A write travels from the member that received it to the leader and
 * back, and in between waits for the fastest quorum of fsyncs. That member's own fsync needs no further RTT (raft/promises.ts). The prediction leaves
 * out CPU time and the client's own RTT, which no leader changes.
 */
import type { Slot } from '../../base/brand.ts';
import { quorumReached } from '../quorum.ts';
import type { Membership } from '../state.ts';
import type { PlacementReport } from './report.ts';

/** The reports of the members that are reachable. */
export type Reports = ReadonlyMap<Slot, PlacementReport>;

/** Below this total write rate, the cluster counts as idle, and the prediction assumes that every voter receives the same share of writes. */
const WRITES_PER_SECOND_MIN = 0.2;

export function isIdle(reports: Reports): boolean {
	return [...reports.values()].reduce((sum, { writesPerSecond }) => sum + writesPerSecond, 0) < WRITES_PER_SECOND_MIN;
}

/** Returns Infinity if `leader` has no measured RTT to a quorum, or to a member that receives writes. */
export function predictLatency(leader: Slot, reports: Reports, membership: Membership): number {
	const fsyncedAfter = (voter: Slot, writer: Slot): number =>
		rttBetween(reports, [voter === writer ? voter : leader, voter]) + (reports.get(voter)?.fsyncMilliseconds ?? 0);
	// quorumReached finds the highest value of a quorum, and the negation turns that into the earliest time.
	const commitAt = (writer: Slot): number => -quorumReached(membership, (voter) => -fsyncedAfter(voter, writer));
	const isEven = isIdle(reports);
	let weights = 0;
	let total = 0;
	for (const [member, { writesPerSecond }] of reports) {
		const weight = isEven ? Number(membership.voters.includes(member)) : writesPerSecond;
		if (weight > 0) {
			weights += weight;
			total += weight * (rttBetween(reports, [member, leader]) + commitAt(member));
		}
	}
	const atLeader = commitAt(leader);
	return weights === 0 || !Number.isFinite(atLeader) ? atLeader : total / weights;
}

/** Both members measure the RTT. The lower value has less queueing in it. */
function rttBetween(reports: Reports, [a, b]: readonly [Slot, Slot]): number {
	const [ofA, ofB] = [reports.get(a), reports.get(b)];
	if (ofA === undefined || ofB === undefined) {
		return Number.POSITIVE_INFINITY;
	}
	return a === b ? 0 : Math.min(ofA.rtts.get(b) ?? Number.POSITIVE_INFINITY, ofB.rtts.get(a) ?? Number.POSITIVE_INFINITY);
}
