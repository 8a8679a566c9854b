/** The leader's handling of ticks and follower replies: heartbeats, CheckQuorum, commit and ReadIndex rounds. Sending is in replication.ts. */
import { type Index, NO_MEMBER, type Slot } from '../base/brand.ts';
import { EMPTY_BYTES } from '../base/bytes.ts';
import { maybeSendTimeoutNow, stepDownNow, tickTransfer } from './leadership-transfer.ts';
import type { AppendRejected, HeartbeatReply, HeartbeatStatus } from './message.ts';
import type { Progress } from './progress.ts';
import { sendPromises } from './promises.ts';
import { isQuorum, isVoter, quorumReached } from './quorum.ts';
import type { ReadIndexRequest } from './reads.ts';
import type { Replica } from './replica.ts';
import { replicateTo, sendHeartbeat } from './replication.ts';
import type { LeaderState } from './role-state.ts';
import { ENTRY_KIND } from './state.ts';
import { becomeFollower } from './transitions.ts';
import { heartbeatTicks, tickTuner } from './tuning/probes.ts';
import type { Witness } from './witnesses.ts';

export function tickLeader(replica: Replica, state: LeaderState): void {
	state.now++;
	if (replica.config.checkQuorum && !hasQuorumContact(replica, state, replica.timing.electionTicks)) {
		// A leader without a quorum cannot commit. It steps down so that its clients can move to another member (Raft thesis 6.2).
		becomeFollower(replica, replica.term, NO_MEMBER);
		return;
	}
	if (replica.isDiskStalled && !replica.isOnlyVoter) {
		stepDownNow(replica, state);
		return;
	}
	tickTransfer(replica, state);
	if (replica.state !== state) {
		return;
	}
	tickTuner(replica, state);
	if (state.now % heartbeatTicks(replica, state) === 0) {
		for (const [member, progress] of state.progress) {
			progress.tick();
			sendHeartbeat(replica, member, progress, state.reads.openContext);
		}
	}
}

/** A member whose connection was reset gets twice the timeout, because contact resumes only after both sides have redialed. */
export function hasQuorumContact(replica: Replica, state: LeaderState, withinTicks: number): boolean {
	const reached = quorumReached(replica.membership, (slot) => {
		const progress = state.progress.get(slot);
		const timeoutTicks = withinTicks * (progress?.isReconnecting === true ? 2 : 1);
		return slot === replica.self || progress?.isActive(state.now, timeoutTicks) === true ? 1 : 0;
	});
	return reached === 1;
}

/** Ends the leader's iteration: starts at most one ReadIndex round, and sends each follower what it is missing. */
export function endLeaderIteration(replica: Replica, state: LeaderState): void {
	maybeLeaveJoint(replica, state);
	const read = beginReadRound(replica, state);
	if (read > 0) {
		// Confirm reads before replicating. This records which followers have waiting clients and therefore need the commit index now.
		confirmReads(replica, state);
	}
	for (const [member, progress] of state.progress) {
		// A learner's reply would not count toward the quorum.
		if (read > 0 && isVoter(replica.membership, member)) {
			sendHeartbeat(replica, member, progress, read);
		}
		replicateTo(replica, state, member, progress);
	}
	sendPromises(replica, state);
}

/** With autoLeave, the leader ends a joint configuration as soon as the entry that began it is applied (thesis 4.3). */
function maybeLeaveJoint(replica: Replica, state: LeaderState): void {
	if (replica.membership.autoLeave && state.transfer === null && replica.membershipUpTo <= replica.log.applied) {
		replica.appendEntry(replica.term, ENTRY_KIND.membership, EMPTY_BYTES);
	}
}

/** Starts a ReadIndex round if reads are waiting, and returns its ID or 0. A new leader must first commit an entry of its own term. */
function beginReadRound(replica: Replica, state: LeaderState): number {
	if (!state.reads.hasWaiting || replica.log.commit < state.termStart) {
		return 0;
	}
	replica.readRounds++;
	state.reads.begin(replica.readRounds, commitBound(replica, state, null));
	return replica.readRounds;
}

/** Returns the highest index that any member may have committed when a read began. The witness cannot have committed what it had not fsynced. */
function commitBound(replica: Replica, state: LeaderState, witness: Witness | null): Index {
	let bound: number = replica.log.commit;
	for (const [member, progress] of state.progress) {
		const promised = member === witness?.member && witness.match !== null ? Math.min(progress.promised, witness.match) : progress.promised;
		bound = Math.max(bound, promised);
	}
	return bound as Index;
}

/**
 * Grants the reads whose round a quorum has acknowledged. A round also waits until the leader's commit index covers what the followers may have
 * committed on a promise: either the promised entries commit, or those followers report their match index. Reads thus never wait for a slow fsync
 * while the followers respond.
 */
export function confirmReads(replica: Replica, state: LeaderState): void {
	const newest = state.reads.openContext;
	if (newest === 0) {
		return;
	}
	const { commit } = replica.log;
	const confirmed = quorumReached(replica.membership, (slot) => (slot === replica.self ? newest : (state.progress.get(slot)?.readAcked ?? 0)));
	let reported = newest;
	for (const progress of state.progress.values()) {
		reported = progress.promised > commit ? Math.min(reported, progress.readAckedWithMatch) : reported;
	}
	state.reads.confirm({ confirmed, reported, commit }, (request, index) => grantRead(replica, state, request, index, 'read_reply'));
}

function grantRead(replica: Replica, state: LeaderState, request: ReadIndexRequest, index: Index, kind: 'read_reply' | 'read_offer'): void {
	if (request.origin === 'local') {
		replica.draft.grant(request.requestId, index);
	} else {
		recordAwaited(state, request.from, index);
		replica.draft.send(request.from, replica.term, { kind, context: request.context, index });
	}
}

/** Records that a client of `member` is waiting for the entry at `index` to be applied there. */
export function recordAwaited(state: LeaderState, member: Slot, index: Index): void {
	const progress = state.progress.get(member);
	if (progress !== undefined && index > progress.awaited) {
		progress.awaited = index;
	}
}

/** Commits the entries that a quorum has fsynced. The leader's own log counts only up to its last fsync (thesis figure 3.1 and 10.2.1). */
export function maybeCommit(replica: Replica, state: LeaderState): void {
	const { log } = replica;
	const reached = quorumReached(replica.membership, (slot) =>
		slot === replica.self ? log.persisted : (state.progress.get(slot)?.match ?? 0),
	) as Index;
	// Never commit an older term's entry by counting replicas: another leader could still overwrite it (thesis figure 3.7, paper figure 8).
	if (reached > log.commit && log.termAt(reached) === replica.term) {
		log.commitTo(reached);
		state.uncommitted.freeUpTo(reached);
		confirmReads(replica, state);
	}
}

export function onAppendAccepted(replica: Replica, state: LeaderState, from: Slot, match: Index): void {
	const progress = markActive(state, from);
	if (progress === null || match > replica.log.last) {
		// Ignore replies from unknown members, and replies that acknowledge an entry that the leader does not have.
		return;
	}
	const hasAdvanced = progress.accepted(match);
	const isCurrent = hasAdvanced || match === progress.match;
	if (isCurrent && (progress.state.mode === 'probe' || (progress.state.mode === 'snapshot' && match >= replica.log.before.index))) {
		progress.becomeReplicate();
	}
	if (hasAdvanced) {
		maybeCommit(replica, state);
	}
	maybeSendTimeoutNow(replica, state);
}

export function onAppendRejected(replica: Replica, state: LeaderState, from: Slot, message: AppendRejected): void {
	const progress = markActive(state, from);
	if (progress === null) {
		return;
	}
	// Skip the terms that the follower cannot have, so that each round trip backs up by a term instead of an entry (Raft paper, 5.3).
	const hint = replica.log.findConflictByTerm(message.hintIndex, message.hintTerm);
	if (progress.rejected(message.rejected, hint.index)) {
		progress.forceAppend = true;
	}
}

export function onHeartbeatReply(replica: Replica, state: LeaderState, from: Slot, reply: HeartbeatReply | HeartbeatStatus): void {
	const progress = markActive(state, from);
	const { read } = reply;
	if (progress === null || read > state.reads.newestContext) {
		return;
	}
	if (reply.kind === 'heartbeat_status') {
		if (reply.match > progress.match) {
			onAppendAccepted(replica, state, from, reply.match);
		}
		progress.hasWatchers = reply.hasWatchers;
		progress.readAckedWithMatch = Math.max(progress.readAckedWithMatch, read);
	}
	if (progress.mayForceAppend && (progress.match < replica.log.last || progress.state.mode === 'probe')) {
		// The follower is alive but has made no progress since the last heartbeat. An empty append finds out whether an append or its reply was lost.
		progress.mayForceAppend = false;
		progress.forceAppend = true;
	}
	progress.readAcked = Math.max(progress.readAcked, read);
	confirmReads(replica, state);
}

function markActive(state: LeaderState, from: Slot): Progress | null {
	const progress = state.progress.get(from) ?? null;
	if (progress !== null) {
		progress.lastContactAt = state.now;
		progress.isReconnecting = false;
	}
	return progress;
}

/**
 * Responds to a ReadIndex request at once if witnesses confirm the term, and otherwise queues it for the next round. Returns false if too many reads
 * are pending.
 */
export function readAtLeader(replica: Replica, state: LeaderState, request: ReadIndexRequest, witness: Witness | null): boolean {
	if (witness?.term === replica.term && replica.log.commit >= state.termStart) {
		const bound = commitBound(replica, state, witness);
		if (isQuorum(replica.membership, [replica.self, witness.member])) {
			grantRead(replica, state, request, bound, 'read_reply');
			return true;
		}
		// An uncommitted index could make the read wait for a slow disk, which a round avoids.
		if (witness.confirmsTerm && bound === replica.log.commit) {
			grantRead(replica, state, request, bound, 'read_offer');
			return true;
		}
	}
	return state.reads.add(request);
}
