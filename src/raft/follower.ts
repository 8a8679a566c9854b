/** The follower's handlers for messages from the leader: AppendEntries, heartbeats and TimeoutNow. */
import { type Index, NO_MEMBER, type Slot } from '../base/brand.ts';
import { FatalError, REBUILD } from '../base/exit-codes.ts';
import { maybeTakeOver } from './candidate.ts';
import type { AppendRequest, Envelope, Heartbeat } from './message.ts';
import type { Replica } from './replica.ts';
import { NEVER } from './role-state.ts';
import type { Entry } from './state.ts';
import { becomeFollower } from './transitions.ts';
import { recordHeartbeatGap } from './tuning/probes.ts';

/** Records the sender as this term's leader and resets the election timer. Returns false if the term already has a different leader. */
export function acceptLeader(replica: Replica, from: Slot): boolean {
	const { state } = replica;
	if (state.role === 'leader') {
		return false;
	}
	if (state.role !== 'follower' || state.leader === NO_MEMBER) {
		becomeFollower(replica, replica.term, from);
		return true;
	}
	if (state.leader !== from) {
		return false;
	}
	recordHeartbeatGap(replica, state.silence);
	state.silence = 0;
	state.isLeaderSuspected = false;
	state.campaignAt = NEVER;
	return true;
}

export function onAppendRequest(replica: Replica, envelope: Envelope, request: AppendRequest): void {
	if (!acceptLeader(replica, envelope.from) || replica.install !== null) {
		// During a snapshot install the log is about to be replaced, so appends are ignored.
		return;
	}
	const { log, draft } = replica;
	if (request.previousIndex < log.commit) {
		// A stale or overlapping append. All committed entries match the leader's log, so acknowledge up to the commit index.
		draft.accept(envelope.from, replica.term, log.commit);
		return;
	}
	if (!log.matches(request.previousIndex, request.previousTerm)) {
		const hint = log.findConflictByTerm(request.previousIndex, request.previousTerm);
		// A rejection promises nothing, so it need not wait for an fsync.
		draft.send(envelope.from, replica.term, {
			kind: 'append_rejected',
			rejected: request.previousIndex,
			hintIndex: hint.index,
			hintTerm: hint.term,
		});
		return;
	}
	const lastNew = (request.previousIndex + request.entries.length) as Index;
	appendMissing(replica, request.entries);
	if (request.commit > log.commit) {
		// Commit only up to the last entry that this request has verified (Raft thesis, figure 3.1, AppendEntries step 5).
		log.commitTo(Math.max(log.commit, Math.min(request.commit, lastNew)) as Index);
	}
	draft.accept(envelope.from, replica.term, lastNew);
}

/** Skips entries that are already present, so that a stale append cannot truncate newer ones (figure 3.1, AppendEntries steps 3 and 4). */
function appendMissing(replica: Replica, entries: readonly Entry[]): void {
	const { log } = replica;
	let at = 0;
	while (at < entries.length && log.matches((entries[at] as Entry).index, (entries[at] as Entry).term)) {
		at++;
	}
	const first = entries[at];
	if (first !== undefined && first.index <= log.last) {
		replica.truncateFrom(first.index);
	}
	for (; at < entries.length; at++) {
		const entry = entries[at] as Entry;
		replica.appendEntry(entry.term, entry.kind, entry.data);
	}
}

export function onHeartbeat(replica: Replica, envelope: Envelope, heartbeat: Heartbeat): void {
	if (!acceptLeader(replica, envelope.from)) {
		return;
	}
	const { log } = replica;
	// Invariant: this index is committed, and this member has acknowledged it after an fsync. No truncation, snapshot or crash makes a log end before
	// such an entry, so even a delayed heartbeat cannot be ahead of an intact log.
	if (heartbeat.commit > log.last) {
		const loss = `this member has acknowledged entry ${heartbeat.commit}, but its log ends at entry ${log.last}`;
		const cause = 'Its disk was reverted or has lost writes, or a copy of this member has run in its place. Do not start it on this data again';
		throw new FatalError('log_lost', `the log has lost entries: ${loss}. ${cause}; ${REBUILD}`);
	}
	if (replica.install === null && heartbeat.commit > log.commit) {
		log.commitTo(heartbeat.commit);
	}
	// The reply needs no fsync: it only confirms that we have not voted in a newer term, and votes are always fsynced before they are sent.
	const read = replica.isAbstaining ? 0 : heartbeat.read;
	const match = replica.durableMatch;
	replica.draft.send(envelope.from, replica.term, { kind: 'heartbeat_status', read, match, hasWatchers: replica.hasWatchers });
}

export function onTimeoutNow(replica: Replica, envelope: Envelope): void {
	if (replica.state.role === 'follower' && replica.state.leader === envelope.from) {
		replica.state.hasTimeoutNow = true;
		maybeTakeOver(replica);
	}
}
