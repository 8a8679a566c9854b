/** The candidate's side of leader election: starts pre-votes and elections, and counts votes. See also timing.ts and voter.ts. */
import { NO_MEMBER, type Slot, type Term } from '../base/brand.ts';
import type { Committed, Envelope } from './message.ts';
import { isVoter, membersOf, voteResult } from './quorum.ts';
import type { Replica } from './replica.ts';
import type { CandidateState } from './role-state.ts';
import { becomeCandidate, becomeFollower, becomeLeader, becomePreCandidate, followTerm } from './transitions.ts';
import { backOffTimeout } from './tuning/probes.ts';

/** Advances the election timer of a follower or candidate. */
export function tickElection(replica: Replica): void {
	const { state } = replica;
	if (state.role === 'leader') {
		return;
	}
	state.silence++;
	if (state.role === 'follower') {
		state.hasTimeoutNow = false;
	}
	const isEarly = state.role === 'follower' && state.silence >= state.campaignAt;
	if ((isEarly || state.silence >= state.timeoutTicks + replica.reluctanceTicks) && replica.isPromotable) {
		backOffTimeout(replica);
		campaign(replica);
	} else if (
		replica.leader !== NO_MEMBER &&
		state.silence >= Math.max(state.timeoutTicks, replica.outageTicks) &&
		!isVoter(replica.membership, replica.self)
	) {
		// A learner never campaigns. It must still forget a silent leader, or a read replica that is cut off would never end require-leader watches.
		// A tuned timeout may be too short for it, because only the voters' links are measured.
		followTerm(replica, replica.term);
	}
}

export function campaign(replica: Replica): void {
	if ((replica.config.preVote || replica.isAbstaining) && !replica.isOnlyVoter) {
		requestPreVotes(replica);
	} else {
		requestVotes(replica, false);
	}
}

/** Starts an election if the leader has sent TimeoutNow. The pre-vote is skipped, and `force` overrides the leader lease (Raft thesis 3.10). */
export function maybeTakeOver(replica: Replica): void {
	if (replica.state.role === 'follower' && replica.state.hasTimeoutNow && replica.isPromotable) {
		requestVotes(replica, true);
	}
}

/** Campaigns immediately if this member is the only voter, without waiting for the election timeout. */
export function maybeCampaignAlone(replica: Replica): void {
	if (replica.isOnlyVoter && replica.state.role === 'follower' && replica.isPromotable) {
		campaign(replica);
	}
}

function requestPreVotes(replica: Replica): void {
	becomePreCandidate(replica);
	const { log, draft } = replica;
	for (const voter of otherVoters(replica)) {
		// A pre-vote changes no durable state, so the request need not wait for an fsync.
		draft.send(voter, (replica.term + 1) as Term, { kind: 'pre_vote_request', lastIndex: log.last, lastTerm: log.lastTerm });
	}
	countVote(replica, replica.self, true);
}

/**
 * Starts an election. Vote requests are sent only after the new term, the candidate's own vote and its log are fsynced. Otherwise the candidate could
 * win, crash, forget the election, and then win the same term again with the same votes. It would lead one term twice, possibly without the log
 * entries for which the votes were granted.
 */
function requestVotes(replica: Replica, force: boolean): void {
	becomeCandidate(replica);
	const { log, draft } = replica;
	for (const voter of otherVoters(replica)) {
		draft.sendDurable(voter, replica.term, { kind: 'vote_request', lastIndex: log.last, lastTerm: log.lastTerm, force });
	}
	// The candidate counts its own vote once it is durable, in onVoteDurable.
}

/** Returns all other voters. In a joint configuration, this includes both the old and the new voters. */
function otherVoters(replica: Replica): readonly Slot[] {
	return membersOf(replica.membership).filter((member) => member !== replica.self && isVoter(replica.membership, member));
}

/** Called after each fsync. Counts the candidate's own vote if it has become durable. */
export function onVoteDurable(replica: Replica): void {
	const { state, ledger } = replica;
	if (state.role === 'candidate' && ledger.durableTerm === replica.term && ledger.durableVote === replica.self && !state.votes.has(replica.self)) {
		countVote(replica, replica.self, true);
	}
}

export function onVoteReply(replica: Replica, envelope: Envelope, granted: boolean): void {
	if (replica.state.role === 'candidate' && envelope.term === replica.term) {
		countVote(replica, envelope.from, granted);
	}
}

/** A granted pre-vote carries the proposed term, and a rejected one carries the voter's current term. */
export function onPreVoteReply(replica: Replica, envelope: Envelope, granted: boolean): void {
	const expectedTerm = granted ? replica.term + 1 : replica.term;
	if (replica.state.role === 'pre_candidate' && envelope.term === expectedTerm) {
		countVote(replica, envelope.from, granted);
	}
}

/** Advances the commit index from a `committed` message. If a membership change is now committed, a candidate abandons its election. */
export function onCommitted(replica: Replica, { index, entryTerm }: Committed): void {
	const { log, state } = replica;
	if (state.role === 'leader' || replica.install !== null || index <= log.commit || !log.matches(index, entryTerm)) {
		return;
	}
	log.commitTo(index);
	if (state.role !== 'follower' && !replica.isPromotable) {
		becomeFollower(replica, replica.term, NO_MEMBER);
	}
}

function countVote(replica: Replica, voter: Envelope['from'], granted: boolean): void {
	const state = replica.state as CandidateState;
	if (state.votes.has(voter)) {
		// Only a voter's first reply counts, even if a later one differs.
		return;
	}
	state.votes.set(voter, granted);
	switch (voteResult(replica.membership, (slot) => state.votes.get(slot))) {
		case 'won':
			if (state.role === 'pre_candidate') {
				requestVotes(replica, false);
			} else if (state.votes.has(replica.self)) {
				becomeLeader(replica);
			}
			return;
		case 'lost':
			becomeFollower(replica, replica.term, NO_MEMBER);
			return;
		case 'pending':
			return;
	}
}
