/** Entry point for peer messages. Applies Raft's term rules, which are the same for all roles, then dispatches to the handler. */
import { unreachable } from '../base/assert.ts';
import { NO_MEMBER } from '../base/brand.ts';
import { onCommitted, onPreVoteReply, onVoteReply } from './candidate.ts';
import { onAppendRequest, onHeartbeat, onTimeoutNow } from './follower.ts';
import { onAppendAccepted, onAppendRejected, onHeartbeatReply } from './leader.ts';
import type { Envelope, PeerMessage } from './message.ts';
import { onCommitPromise } from './promises.ts';
import { onForwardPropose, onForwardRead } from './proposals.ts';
import type { Replica } from './replica.ts';
import { becomeFollower, followTerm } from './transitions.ts';
import { onTimingReply, onTimingRequest } from './tuning/probes.ts';
import { isValidEnvelope } from './validation.ts';
import { hasLiveLeader, onPreVoteRequest, onVoteRequest } from './voter.ts';

export function onReceived(replica: Replica, envelope: Envelope): void {
	if (!isValidEnvelope(envelope, replica.self)) {
		return;
	}
	replica.tuning?.stalls.onMessage(envelope.from, replica.state.role === 'leader');
	if (envelope.term > replica.term && (isFromNonMember(replica, envelope) || !admitHigherTerm(replica, envelope))) {
		return;
	}
	if (envelope.term < replica.term && !admitLowerTerm(replica, envelope)) {
		return;
	}
	dispatchMessage(replica, envelope);
}

/**
 * True if a higher term from this sender must be ignored, so that a removed member cannot depose the leader (thesis 4.2.3). Messages from leaders and
 * candidates are not filtered here, because the sender may belong to a configuration that this member has not applied yet.
 */
function isFromNonMember(replica: Replica, { from, message }: Envelope): boolean {
	switch (message.kind) {
		case 'append_request':
		case 'heartbeat':
		case 'vote_request':
		case 'pre_vote_request':
		case 'committed':
			return false;
		default:
			return !replica.members.has(from);
	}
}

/** Returns false if the message must be dropped. */
function admitHigherTerm(replica: Replica, envelope: Envelope): boolean {
	const { message, from, term } = envelope;
	switch (message.kind) {
		case 'vote_request':
			if (!message.force && hasLiveLeader(replica)) {
				return false;
			}
			followTerm(replica, term);
			return true;
		case 'pre_vote_request':
			return !hasLiveLeader(replica);
		case 'committed':
			return true;
		case 'pre_vote_reply':
			if (!message.granted) {
				becomeFollower(replica, term, NO_MEMBER);
			}
			return true;
		case 'append_request':
		case 'heartbeat':
			becomeFollower(replica, term, from);
			return true;
		default:
			becomeFollower(replica, term, NO_MEMBER);
			return true;
	}
}

/** Returns false if the message needs no further handling. */
function admitLowerTerm(replica: Replica, envelope: Envelope): boolean {
	const { message, from } = envelope;
	switch (message.kind) {
		case 'append_request':
		case 'heartbeat':
			// The sender is a stale leader. Reply with our higher term so that it steps down. Otherwise a member that raised its term while partitioned
			// could never rejoin, because its vote requests are ignored while there is a leader (thesis 9.6, etcd-io/etcd#8501).
			replica.draft.send(from, replica.term, { kind: 'heartbeat_reply', read: 0 });
			return false;
		case 'vote_request':
			replica.draft.send(from, replica.term, { kind: 'vote_reply', granted: false });
			return false;
		case 'pre_vote_request':
			replica.draft.send(from, replica.term, { kind: 'pre_vote_reply', granted: false });
			return false;
		case 'forward_propose':
		case 'forward_refused':
		case 'forward_read':
		case 'read_request':
		case 'read_reply':
		case 'committed':
			// The term is irrelevant: forwarded requests and their replies are matched by ID, and a committed entry stays committed.
			return true;
		default:
			return false;
	}
}

function dispatchMessage(replica: Replica, envelope: Envelope): void {
	const { message, from } = envelope;
	const leading = replica.state.role === 'leader' ? replica.state : null;
	switch (message.kind) {
		case 'vote_request':
			onVoteRequest(replica, envelope, message);
			return;
		case 'vote_reply':
			onVoteReply(replica, envelope, message.granted);
			return;
		case 'pre_vote_request':
			onPreVoteRequest(replica, envelope, message);
			return;
		case 'pre_vote_reply':
			onPreVoteReply(replica, envelope, message.granted);
			return;
		case 'append_request':
			onAppendRequest(replica, envelope, message);
			return;
		case 'heartbeat':
			onHeartbeat(replica, envelope, message);
			return;
		case 'timeout_now':
			onTimeoutNow(replica, envelope);
			return;
		case 'append_accepted':
			if (leading !== null) {
				onAppendAccepted(replica, leading, from, message.match);
			}
			return;
		case 'append_rejected':
			if (leading !== null) {
				onAppendRejected(replica, leading, from, message);
			}
			return;
		case 'heartbeat_reply':
		case 'heartbeat_status':
			if (leading !== null) {
				onHeartbeatReply(replica, leading, from, message);
			}
			return;
		case 'commit_promise':
			onCommitPromise(replica, from, message.index);
			return;
		case 'forward_propose':
			onForwardPropose(replica, envelope, message);
			return;
		case 'forward_refused':
			replica.forwarding.onRefused(message);
			return;
		case 'committed':
			onCommitted(replica, message);
			return;
		case 'timing_request':
			onTimingRequest(replica, envelope, message.stamp);
			return;
		case 'timing_reply':
			if (leading !== null) {
				onTimingReply(replica, leading, from, message);
			}
			return;
		default:
			dispatchRead(replica, envelope, message);
	}
}

function dispatchRead(replica: Replica, envelope: Envelope, message: Extract<PeerMessage, { readonly context: number }>): void {
	switch (message.kind) {
		case 'forward_read':
		case 'read_request':
			onForwardRead(replica, envelope, message);
			return;
		case 'read_reply':
			replica.forwardedReads.onReply(message);
			return;
		case 'read_offer':
			replica.forwardedReads.onOffer(envelope.from, message);
			return;
		case 'witness_request':
			// Like a heartbeat reply, this needs no fsync: it only confirms that we have not voted in a newer term.
			if (!replica.isAbstaining) {
				replica.draft.send(envelope.from, replica.term, { kind: 'witness_reply', context: message.context });
			}
			return;
		case 'witness_reply':
			replica.forwardedReads.onWitnessReply(envelope.from, message.context);
			return;
		default:
			unreachable(message);
	}
}
