/** Handles vote and pre-vote requests (thesis 3.4, 3.6.1, 9.6). Learners respond too, since they may be voters in a newer configuration. */
import { type Index, NO_MEMBER, type Slot } from '../base/brand.ts';
import { onCandidateBehind, onPreVoteGranted } from './failover.ts';
import type { Envelope, PreVoteRequest, VoteRequest } from './message.ts';
import type { Replica } from './replica.ts';

/**
 * The leader lease: true if a message from the leader arrived within the election timeout. Vote requests are then ignored, as the candidate must be
 * partitioned or removed (thesis 4.2.3). True on the leader itself, which steps down if it loses its quorum. False if CheckQuorum is off.
 */
export function hasLiveLeader(replica: Replica): boolean {
	const { state, config, timing } = replica;
	if (!config.checkQuorum) {
		return false;
	}
	return (
		state.role === 'leader' ||
		(state.role === 'follower' && state.leader !== NO_MEMBER && !state.isLeaderSuspected && state.silence < timing.electionTicks)
	);
}

/** The caller has already handled higher and lower terms, so the envelope's term equals the current term. */
export function onVoteRequest(replica: Replica, envelope: Envelope, request: VoteRequest): void {
	const { from } = envelope;
	sendMembershipCommit(replica, from, request.lastIndex);
	if (!canVoteFor(replica, from) || !replica.log.isUpToDate(request.lastIndex, request.lastTerm) || !replica.mayElect(request.lastIndex)) {
		replica.draft.send(from, replica.term, { kind: 'vote_reply', granted: false });
		return;
	}
	replica.vote = from;
	replica.isAbstaining = false;
	if (replica.state.role === 'follower') {
		replica.state.silence = 0;
	}
	// The reply waits for the fsync, so that a crash cannot lead to a second vote in this term (figure 3.1).
	replica.draft.sendDurable(from, replica.term, { kind: 'vote_reply', granted: true });
}

/** Reports whether a real vote would be granted, without changing the term or the vote. */
export function onPreVoteRequest(replica: Replica, envelope: Envelope, request: PreVoteRequest): void {
	const { from, term } = envelope;
	sendMembershipCommit(replica, from, request.lastIndex);
	const isUpToDate = replica.log.isUpToDate(request.lastIndex, request.lastTerm);
	const hasVote = term > replica.term || (term === replica.term && canVoteFor(replica, from));
	const granted = hasVote && isUpToDate && replica.mayElect(request.lastIndex);
	replica.draft.send(from, granted ? term : replica.term, { kind: 'pre_vote_reply', granted });
	if (granted) {
		onPreVoteGranted(replica);
	} else if (!isUpToDate && replica.members.has(from)) {
		onCandidateBehind(replica);
	}
}

/** Notifies a candidate that the current membership entry is committed. Skipped if the candidate lacks that entry, or if it is entry 1. */
function sendMembershipCommit(replica: Replica, candidate: Slot, lastIndex: Index): void {
	const { membership, membershipTerm, draft } = replica;
	if (membership.index > 1 && membership.index <= lastIndex && membershipTerm !== null) {
		draft.send(candidate, replica.term, { kind: 'committed', index: membership.index, entryTerm: membershipTerm });
	}
}

/** True if this member has already voted for `candidate` in this term, or has not voted and knows of no leader. */
function canVoteFor(replica: Replica, candidate: Slot): boolean {
	return replica.vote === candidate || (replica.vote === NO_MEMBER && replica.leader === NO_MEMBER);
}
