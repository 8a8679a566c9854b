/**
 * Commit promises. A promise tells a follower that the entries up to an index are committed once it has fsynced them, because enough other voters
 * already have. The follower then commits without waiting for its acknowledgment to reach the leader, which saves one RTT. It may respond to a client
 * before the leader knows of the commit, so reads must account for every promise (reads.ts). docs/internals/consensus.md has the safety argument.
 *
 * An access change (of users, roles or tenants) is never committed on a promise. Its client would get the response one RTT before the other members
 * enforce the change.
 */
import type { Index, Slot } from '../base/brand.ts';
import type { Progress } from './progress.ts';
import { quorumReached } from './quorum.ts';
import type { Replica } from './replica.ts';
import type { LeaderState } from './role-state.ts';

/** A member that has not responded for this many heartbeat intervals gets no promises, because reads would have to wait until they commit. */
const SILENT_HEARTBEATS = 3;

export function sendPromises(replica: Replica, state: LeaderState): void {
	const promisedBefore = state.promisedUpTo;
	promiseToEach(replica, state);
	if (state.promisedUpTo > promisedBefore) {
		// A new promise is also due to the members that the first pass had already visited.
		promiseToEach(replica, state);
	}
}

function promiseToEach(replica: Replica, state: LeaderState): void {
	for (const [member, progress] of state.progress) {
		const index = nextPromise(replica, state, { member, progress, persisted: replica.log.persisted });
		if (index !== null) {
			progress.promised = index;
			state.promisedUpTo = Math.max(state.promisedUpTo, index) as Index;
			replica.draft.send(member, replica.term, { kind: 'commit_promise', index });
		}
	}
}

/** True if the leader will send a promise when its pending fsyncs end. */
export function isPromiseDue(replica: Replica, state: LeaderState): boolean {
	for (const [member, progress] of state.progress) {
		if (nextPromise(replica, state, { member, progress, persisted: replica.log.last }) !== null) {
			return true;
		}
	}
	return false;
}

/** A follower can also respond first without a promise: it learns of a commit as early as the leader's own store, and may apply it sooner. */
export function acknowledgeable({ log }: Replica, state: LeaderState): Index {
	let index: number = state.promisedUpTo;
	for (const { awaited } of state.progress.values()) {
		index = Math.max(index, Math.min(awaited, log.commit));
	}
	return index as Index;
}

interface Recipient {
	readonly member: Slot;
	readonly progress: Progress;
	/** The last index that counts as durable on the leader. */
	readonly persisted: Index;
}

/** Returns the highest index that the member's fsync would commit, or null if no new promise is due. */
function nextPromise(replica: Replica, state: LeaderState, { member, progress, persisted }: Recipient): Index | null {
	const { log } = replica;
	const known = Math.max(log.commit, progress.promised);
	const sent = progress.next - 1;
	// Without a waiting client or a watcher, the member can learn the commit index from the next append, which costs no message. But it
	// must not fall an RTT behind a member that has a promise, because clients alternate between members.
	const isWanted = progress.hasWatchers || progress.awaited > known || state.promisedUpTo > known;
	const isResponsive = progress.state.mode === 'replicate' && progress.isActive(state.now, SILENT_HEARTBEATS * replica.timing.heartbeatTicks);
	// A member that applied its own removal would exit, although the leader may still need its acknowledgment. The leader would also
	// forget that member's promises when it applies the removal, so a read could miss an entry that the member has committed.
	const isChanging = replica.membershipUpTo > log.applied;
	const isAccessChanging = replica.accessUpTo > progress.commitSent;
	if (!isWanted || !isResponsive || sent <= known || isChanging || isAccessChanging) {
		return null;
	}
	const durable = (slot: Slot): number => (slot === replica.self ? persisted : (state.progress.get(slot)?.match ?? 0));
	const index = Math.min(
		sent,
		quorumReached(replica.membership, (slot) => (slot === member ? sent : durable(slot))),
	);
	return index > known ? (index as Index) : null;
}

/** The caller has checked that the message is of the current term. A promise may overtake its entries, and is dropped when the term ends. */
export function onCommitPromise(replica: Replica, from: Slot, index: Index): void {
	const { state } = replica;
	if (state.role === 'follower' && state.leader === from && index > state.promised) {
		state.promised = index;
		commitPromised(replica);
	}
}

/** Commits the promised entries that this follower has fsynced. */
export function commitPromised({ state, log, term, install, accessUpTo }: Replica): void {
	// A leader does not promise access changes, but the follower enforces that rule too. The next append or heartbeat brings the commit index.
	if (accessUpTo > log.commit) {
		return;
	}
	const index = Math.min(state.role === 'follower' ? state.promised : 0, log.persisted) as Index;
	// An entry of the leader's term proves that the logs match up to it. Replicas of an older entry do not commit it (thesis figure 3.7).
	if (index > log.commit && install === null && log.matches(index, term)) {
		log.commitTo(index);
	}
}
