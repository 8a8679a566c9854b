/** Determines how long a write takes, and describes what it waits for. */

import { meanOf, type Scrape } from '../../../base/text/metric-lines.ts';
import type { ClusterState } from '../../../protocol/interfaces/dashboard-state.ts';
import { titleOf } from '../../../status/member-title.ts';
import { placementOf } from '../../../status/placement.ts';
import { leaderOf } from '../../../status/stream-state.ts';
import { isBeforeCutover } from '../cluster/migration-phase.ts';
import { longestOf, type Stage } from '../parts/stage.ts';
import { type Replication, recentOf } from './replication.ts';

export type WriteLatency =
	| { readonly kind: 'measured'; readonly stages: readonly Stage[] }
	| { readonly kind: 'idle'; readonly predictedMilliseconds: number | null }
	| { readonly kind: 'unavailable'; readonly reason: string }
	| { readonly kind: 'migrating' }
	| { readonly kind: 'pending' };

export const WRITE_STAGES = [
	{ kind: 'queue', title: 'queueing', name: 'quorate_write_lane_seconds', activity: "waiting to be appended to the leader's log" },
	{ kind: 'flush', title: 'disk fsync', name: 'quorate_write_stage_seconds', activity: "the fsync on the leader's disk" },
	{ kind: 'quorum', title: 'quorum wait', name: 'quorate_write_stage_seconds', activity: 'waiting for a quorum' },
	{ kind: 'apply', title: 'apply', name: 'quorate_write_stage_seconds', activity: 'applying the write to the store' },
	{ kind: 'answer', title: 'response', name: 'quorate_write_lane_seconds', activity: 'sending the response' },
] as const;

/** A mean is computed from the difference between two scrapes. */
const SCRAPES_MIN = 2;

export function writeLatencyOf(state: ClusterState, scrapes: ReadonlyMap<string, readonly Scrape[]>, replication: Replication): WriteLatency {
	const leader = leaderOf(state);
	if (leader === null) {
		return { kind: 'unavailable', reason: 'The cluster has no leader.' };
	}
	const hasOtherVoters = replication.followers.some(({ member }) => !member.learner);
	if (hasOtherVoters && replication.slowest === null) {
		return { kind: 'unavailable', reason: 'The leader cannot reach a quorum.' };
	}
	if (leader.state?.alarms.some(({ kind }) => kind === 'NOSPACE')) {
		return { kind: 'unavailable', reason: 'Puts are rejected while the NOSPACE alarm is active. Keys can still be deleted.' };
	}
	// The leader's stages would describe the copying of etcd's changes, and not a client's write.
	if (isBeforeCutover(leader)) {
		return { kind: 'migrating' };
	}
	const recent = recentOf(scrapes.get(leader.id));
	if (recent.length < SCRAPES_MIN) {
		return { kind: 'pending' };
	}
	const stages = writeStagesOf(recent);
	if (stages.length > 0) {
		return { kind: 'measured', stages };
	}
	// Until an fsync has been timed, the prediction leaves out the disk, and would be far too low.
	const placed = placementOf(state)?.members.find(({ id }) => id === leader.id);
	return { kind: 'idle', predictedMilliseconds: placed?.fsyncMilliseconds == null ? null : placed.predictedMilliseconds };
}

/**
 * Returns the mean duration of each stage that the leader has measured, or an empty list if nothing was written. The leader measures queueing and the
 * response only for the writes of its own clients.
 */
export function writeStagesOf(scrapes: readonly Scrape[]): readonly Stage[] {
	return WRITE_STAGES.flatMap(({ kind, title, name }) => {
		const milliseconds = meanOf(scrapes, name, { stage: kind });
		return milliseconds === null ? [] : [{ kind, title, milliseconds }];
	});
}

/** Names the longest stage of a write. If that is the quorum wait, it also names the follower that completes the quorum, and its longest stage. */
export function describeCause(stages: readonly Stage[], { slowest }: Replication): string {
	const longest = WRITE_STAGES.find(({ kind }) => kind === longestOf(stages)?.kind);
	if (longest === undefined) {
		return '';
	}
	const ofFollower = longestOf(slowest?.stages ?? []);
	if (longest.kind === 'quorum' && slowest !== null && ofFollower !== null) {
		return `The longest stage is waiting for ${titleOf(slowest.member)} to complete the quorum. Its largest delay is ${ofFollower.title}.`;
	}
	return `The longest stage is ${longest.activity}.`;
}
