/** Prepares the RTT matrix and the predicted write latencies for the dashboard and for `quorate check latency`. */

import { showAge, showRate, showRoughly } from '../base/text/quantities.ts';
import type { ClusterState, PlacementState } from '../protocol/interfaces/dashboard-state.ts';
import { titleOf } from './member-title.ts';
import { leaderOf } from './stream-state.ts';

type Reported = PlacementState['members'][number];

export interface PlacedMember extends Reported {
	readonly clientUrls: readonly string[];
}

/** In the members' `rttMilliseconds`, each pair has the lower value of its two directions, which is the value that the prediction uses. */
export interface Placement extends Omit<PlacementState, 'members'> {
	readonly members: readonly PlacedMember[];
}

export const NO_REPORTS = 'No member reports the RTT matrix.';
export const RTT_NOTE = 'Network round trip only, with no disk write: the lowest of the last five probes in each direction.';
const PREDICTION_NOTE = [
	'RTT from the member that receives a write to the leader, plus the wait for the fastest quorum of fsyncs.',
	'The fsyncs of these two members need no further RTT, so with three voters a write takes one round trip.',
	'Excludes CPU time and the network to the client.',
].join(' ');
const CONDITIONS: Readonly<Record<PlacedMember['condition'], string>> = {
	ready: '',
	lagging: 'lagging',
	unhealthy: 'unhealthy',
	unreachable: 'unreachable',
	unknown: 'no report',
};

/** Prefers the leader's view, because the leader decides on transfers. Returns null if no responding member has a view. */
export function placementOf(state: Pick<ClusterState, 'members'>): Placement | null {
	const candidates = [leaderOf(state), state.members.find(({ isSelf }) => isSelf), ...state.members];
	const view = candidates.find((member) => member?.isStale === false && member.state?.placement != null)?.state?.placement;
	if (view == null) {
		return null;
	}
	const members = state.members.flatMap((row): readonly PlacedMember[] => {
		const member = view.members.find(({ id }) => id === row.id);
		if (member === undefined) {
			return [];
		}
		const rtts = view.members.flatMap((other) => {
			const rtt = Math.min(member.rttMilliseconds[other.id] ?? Infinity, other.rttMilliseconds[member.id] ?? Infinity);
			return Number.isFinite(rtt) ? [[other.id, rtt] as const] : [];
		});
		return [{ ...member, name: titleOf(row), clientUrls: row.clientUrls, rttMilliseconds: Object.fromEntries(rtts) }];
	});
	return { ...view, members };
}

/** Returns the labels of the matrix columns: the names if they fit into `charactersMax` together, and otherwise null to number the members. */
export function columnNames({ members }: Placement, charactersMax: number): readonly string[] | null {
	const names = members.map(({ name }) => name);
	return names.length * Math.max(...names.map(({ length }) => length)) <= charactersMax ? names : null;
}

/** Formats an RTT for a matrix cell, without the unit. */
export function showRtt(milliseconds: number | undefined): string {
	return milliseconds === undefined ? '–' : milliseconds.toFixed(milliseconds >= 9.95 ? 0 : 1);
}

/** Returns the member's role and whatever keeps it from leading, such as "learner" or "probation 20 s". */
export function statusOf(member: PlacedMember, { leader, recommendation }: Placement): string {
	const role = member.id === leader ? 'leader' : member.id === recommendation?.id ? 'recommended' : member.isLearner ? 'learner' : '';
	const probation = member.probationSeconds > 0 && !member.isLearner ? `probation ${showAge(1_000 * member.probationSeconds)}` : '';
	return [role, CONDITIONS[member.condition], probation].filter((text) => text !== '').join(', ');
}

/** Returns the measurements behind the member's prediction. */
export function inputsOf({ fsyncMilliseconds, writesPerSecond, priority, isLearner }: PlacedMember): string {
	return [
		...(writesPerSecond === null ? [] : [`${showRate(writesPerSecond)} writes/s`]),
		...(fsyncMilliseconds === null ? [] : [`fsync ${showRoughly(fsyncMilliseconds)}`]),
		...(priority === null || isLearner ? [] : [`priority ${priority}`]),
	].join(', ');
}

/** Explains what the predictions include, and which measurements they lack. */
export function predictionNote({ isIdle, members }: Placement): string {
	const hasFsyncs = members.some(({ fsyncMilliseconds }) => fsyncMilliseconds !== null);
	return [
		PREDICTION_NOTE,
		isIdle ? 'The cluster is idle, so every voter is assumed to receive the same share of writes.' : 'Weighted by where writes arrive now.',
		hasFsyncs ? 'fsync is the median time from a WAL append to the end of its fsync, in the last second with writes.' : 'No fsync was timed yet.',
	].join(' ');
}
