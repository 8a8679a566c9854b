/**
 * Shortens the election after the leader's process has died. A dead process closes its sockets, so its followers need not wait for a timeout:
 *
 *   connection to the leader closed --> this member grants votes again --redials fail--> this member campaigns, after its delay
 *
 * A short reset starts no campaign, because a redial succeeds within the grace period. The next message from the leader ends the suspicion. The
 * voters campaign in the order of their priorities, at fixed intervals, so that they do not split the vote. None of this affects safety.
 */
import { NO_MEMBER, type Slot } from '../base/brand.ts';
import { campaign } from './candidate.ts';
import { majorityOf } from './quorum.ts';
import type { Replica } from './replica.ts';
import { NEVER } from './role-state.ts';

/** The interval between the campaigns of two voters. The first tick may come at once, so this is at least one full heartbeat interval. */
const STAGGER_HEARTBEATS = 2;

export function onLeaderLinkDown({ state }: Replica, member: Slot): void {
	if (state.role === 'follower' && state.leader === member) {
		state.isLeaderSuspected = true;
	}
}

/** Without pre-vote, a false alarm would depose a working leader, so the member then waits for its election timeout. */
export function onUnreachable(replica: Replica, member: Slot): void {
	const { state, config, timing } = replica;
	if (state.role !== 'follower' || state.leader !== member || !config.preVote) {
		return;
	}
	state.isLeaderSuspected = true;
	const delay = rankOf(replica, member) * STAGGER_HEARTBEATS * timing.heartbeatTicks + replica.reluctanceTicks;
	if (delay === 0 && replica.isPromotable) {
		campaign(replica);
	} else {
		state.campaignAt = state.silence + delay;
	}
}

/** Gives the candidate time to finish its election, which takes more than one interval on slow links. */
export function onPreVoteGranted({ state, timing }: Replica): void {
	if (state.role === 'follower' && state.campaignAt !== NEVER) {
		state.campaignAt = Math.max(state.campaignAt, state.silence + Math.ceil(timing.electionTicks / 2));
	}
}

/** Campaigns at once if the candidate cannot win without the vote that this member has just refused because of its own longer log. */
export function onCandidateBehind(replica: Replica): void {
	const { state, timing, membership, config } = replica;
	const { length: voters } = membership.voters;
	const isVoteNeeded = voters - 2 < majorityOf(voters);
	const hasLostLeader = state.role === 'follower' && state.leader !== NO_MEMBER && (state.isLeaderSuspected || state.silence >= timing.electionTicks);
	if (isVoteNeeded && (hasLostLeader || state.role === 'pre_candidate') && config.preVote && replica.isPromotable) {
		campaign(replica);
	}
}

/** Returns the number of voters that campaign before this member. */
function rankOf(replica: Replica, leader: Slot): number {
	const { membership, self } = replica;
	const precedes = (slot: Slot): boolean => (replica.priorityOf(slot) - replica.priorityOf(self) || self - slot) > 0;
	return membership.voters.filter((slot) => slot !== leader && precedes(slot)).length;
}
