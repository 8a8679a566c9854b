/**
 * Log replication: builds the appends, heartbeats and snapshot requests that a leader sends at the end of each actor loop iteration. Input handlers
 * only record that there is something to send. As a result, an iteration's proposals share one append, and its reads share one round of heartbeats.
 */
import { assert } from '../base/assert.ts';
import type { Index, Slot } from '../base/brand.ts';
import type { FetchPurpose } from './input.ts';
import type { Progress } from './progress.ts';
import type { Replica } from './replica.ts';
import type { LeaderState } from './role-state.ts';
import { type Entry, NO_ENTRIES } from './state.ts';

/** Sends a heartbeat that carries the ReadIndex round `read` and the commit index. The commit index is capped at the member's match index. */
export function sendHeartbeat(replica: Replica, member: Slot, progress: Progress, read: number): void {
	const commit = Math.min(progress.match, replica.log.commit) as Index;
	progress.commitSent = Math.max(progress.commitSent, commit) as Index;
	replica.draft.send(member, replica.term, { kind: 'heartbeat', commit, read });
}

export function replicateTo(replica: Replica, state: LeaderState, member: Slot, progress: Progress): void {
	const { log } = replica;
	const mode = progress.state;
	if (progress.fetching !== null) {
		return;
	}
	switch (mode.mode) {
		case 'snapshot':
			if (progress.forceAppend && mode.delivered !== null) {
				probeAfterSnapshot(replica, member, progress, mode.delivered);
			}
			return;
		case 'probe':
			if (!mode.paused && (progress.forceAppend || progress.next <= log.last)) {
				sendNext(replica, state, member, progress);
			} else if (progress.forceAppend) {
				// The first probe may still be on its way over a slow link, so its entries are not sent again.
				sendEmpty(replica, state, member, progress);
			}
			return;
		case 'replicate': {
			let going = true;
			while (going && progress.next <= log.last && !mode.inflight.isFull) {
				going = sendNext(replica, state, member, progress);
			}
			// Announce a committed membership change now: a removed member gets no later appends. Skip this while the in-flight window is full.
			const isChange = replica.membershipUpTo > progress.commitSent && progress.commitSent < Math.min(log.commit, progress.next - 1);
			if (going && (progress.forceAppend || (isChange && !mode.inflight.isFull))) {
				// If the in-flight window is full, a forced empty append detects whether the earlier appends were lost.
				sendEmpty(replica, state, member, progress);
			}
			// Every member must enforce an access change as early as the member whose client is waiting for it.
			progress.awaited = Math.max(progress.awaited, replica.accessUpTo) as Index;
			maybeSendCommit(replica, state, member, progress);
			maybeSendCommitEarly(replica, member, progress);
			return;
		}
	}
}

/**
 * Sends the commit index if it has advanced since it was last sent. No reply is needed, because the next heartbeat repeats the index. The message may
 * be deferred if none of the follower's clients is waiting, because the next append usually carries the index anyway.
 */
function maybeSendCommit({ log, config, draft, term }: Replica, state: LeaderState, member: Slot, progress: Progress): void {
	const commit = Math.min(log.commit, progress.match) as Index;
	// The member has committed the promised entries that it has acknowledged.
	progress.commitSent = Math.max(progress.commitSent, Math.min(commit, progress.promised)) as Index;
	const entryTerm = commit > progress.commitSent ? log.termAt(commit) : null;
	if (entryTerm === null) {
		return;
	}
	if (config.defersCommitNotice === true && commit > state.notifyUpTo && progress.awaited <= progress.commitSent) {
		draft.unsentCommit = log.commit;
		return;
	}
	progress.commitSent = commit;
	draft.send(member, term, { kind: 'committed', index: commit, entryTerm });
}

/**
 * Sends the commit index to a member with a waiting client, without waiting for that member's acknowledgment of the entries. This saves a distant
 * member one RTT, and a member with a slow disk its fsync. The member ignores the message if it overtakes the entries, so `commitSent` stays as it is.
 */
function maybeSendCommitEarly({ log, draft, term }: Replica, member: Slot, progress: Progress): void {
	const known = Math.max(progress.commitSent, progress.commitSentEarly);
	const commit = Math.min(log.commit, progress.next - 1) as Index;
	const entryTerm = progress.awaited > known && commit > known ? log.termAt(commit) : null;
	if (entryTerm !== null) {
		progress.commitSentEarly = commit;
		draft.send(member, term, { kind: 'committed', index: commit, entryTerm });
	}
}

/** Sends as many entries as fit in one message. Returns false if they must first be read from disk, or if the member needs a snapshot. */
function sendNext(replica: Replica, state: LeaderState, member: Slot, progress: Progress): boolean {
	const { log, config, draft } = replica;
	if (progress.next > log.last) {
		return sendEmpty(replica, state, member, progress);
	}
	if (progress.next <= log.before.index) {
		needSnapshot(replica, state, member, progress);
		return false;
	}
	const entries = log.slice(progress.next, (log.last + 1) as Index, config.appendBytesMax);
	if (entries === null) {
		progress.fetching = progress.next;
		draft.fetch({ member, lo: progress.next, hi: log.memoryFirst });
		return false;
	}
	sendEntries(replica, member, progress, entries);
	return true;
}

function sendEmpty(replica: Replica, state: LeaderState, member: Slot, progress: Progress): boolean {
	if (progress.next <= replica.log.before.index) {
		needSnapshot(replica, state, member, progress);
		return false;
	}
	sendEntries(replica, member, progress, NO_ENTRIES);
	return true;
}

function sendEntries(replica: Replica, member: Slot, progress: Progress, entries: readonly Entry[]): void {
	const { log } = replica;
	const previousIndex = (progress.next - 1) as Index;
	const previousTerm = log.termAt(previousIndex);
	assert(previousTerm !== null, () => `term of entry ${previousIndex} is unknown: the log starts after ${log.before.index}`);
	let bytes = 0;
	for (const entry of entries) {
		bytes += entry.data.length;
	}
	replica.draft.send(member, replica.term, { kind: 'append_request', previousIndex, previousTerm, entries, commit: log.commit });
	progress.sent((previousIndex + entries.length) as Index, bytes, log.commit);
}

/** Sends an empty append at the snapshot's index, to find out whether the member installed the snapshot or lost it in a crash. */
function probeAfterSnapshot(replica: Replica, member: Slot, progress: Progress, delivered: Index): void {
	const { log, draft } = replica;
	const previousTerm = log.termAt(delivered);
	if (previousTerm === null) {
		// The log has since been compacted past the snapshot. Start over.
		progress.becomeProbe();
		return;
	}
	progress.forceAppend = false;
	draft.send(member, replica.term, { kind: 'append_request', previousIndex: delivered, previousTerm, entries: NO_ENTRIES, commit: log.commit });
}

/** Requests a snapshot for a member whose next entry is compacted. Skips inactive members, because snapshots are expensive. */
function needSnapshot(replica: Replica, state: LeaderState, member: Slot, progress: Progress): void {
	if (!progress.isActive(state.now, replica.outageTicks) || !progress.maySendSnapshot(state.now)) {
		return;
	}
	// The store will take the snapshot at this index or a later one.
	progress.becomeSnapshot(replica.log.applied);
	progress.catchUpBeganAt = replica.log.appendedBytes;
	replica.draft.snapshotTo(member);
}

/** Sends a follower the entries that were fetched from disk for it. */
export function onFetchedForMember(replica: Replica, purpose: FetchPurpose, entries: readonly Entry[]): void {
	const { state, log } = replica;
	const progress = state.role === 'leader' ? state.progress.get(purpose.member) : undefined;
	if (state.role !== 'leader' || progress === undefined || progress.fetching !== purpose.lo) {
		return;
	}
	progress.fetching = null;
	const first = entries[0];
	const last = entries[entries.length - 1];
	if (first === undefined || last === undefined) {
		needSnapshot(replica, state, purpose.member, progress);
		return;
	}
	// The fetch may date from an earlier term, and the log may have been truncated since. Send only entries that are still in the log.
	const isOurs = first.index === progress.next && log.matches(last.index, last.term) && log.termAt((first.index - 1) as Index) !== null;
	if (isOurs && progress.state.mode !== 'snapshot') {
		sendEntries(replica, purpose.member, progress, entries);
	}
}

/** Called when a snapshot transfer ends. On success, only the member's append_accepted ends snapshot mode. That reply may precede this call. */
export function onSnapshotSent(replica: Replica, member: Slot, index: Index, ok: boolean): void {
	const { state } = replica;
	const progress = state.role === 'leader' ? state.progress.get(member) : undefined;
	if (state.role !== 'leader' || progress === undefined || progress.state.mode !== 'snapshot') {
		return;
	}
	progress.snapshotEnded(ok, state.now, replica.outageTicks);
	if (ok) {
		progress.state.delivered = index;
		return;
	}
	progress.becomeProbe();
	// An immediate retry would probably fail too. The next heartbeat reply resumes probing.
	progress.pauseProbe();
}

/** In-flight appends may have been lost with the connection, so probing restarts from the match index. */
export function onLinkDown(replica: Replica, member: Slot): void {
	const progress = replica.state.role === 'leader' ? replica.state.progress.get(member) : undefined;
	progress?.linkLost();
	if (progress !== undefined && progress.state.mode === 'replicate') {
		progress.becomeProbe();
		progress.forceAppend = true;
	}
}
