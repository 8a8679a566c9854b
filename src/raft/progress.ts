/**
 * The leader's replication state for one follower or learner: its match and next indexes, its sending mode and its snapshot backoff.
 *
 *            rejected, link_down                       compacted
 *   ┌─────────┐ <──────────── ┌───────────┐    ┌──────────┐
 *   │  probe  │               │ replicate │    │ snapshot │  <── from either, when the next entry is no longer in the log
 *   └─────────┘ ────────────> └───────────┘ <─ └──────────┘
 *               accepted                       accepted (installed)
 *
 * In probe mode the match index is unknown, so one append is sent at a time. In replicate mode appends are pipelined within a bounded window.
 * In snapshot mode no entries are sent, because a snapshot is being delivered.
 * Invariant: match < next, and match never decreases within a term (Raft thesis 3.5, figure 3.1: nextIndex, matchIndex).
 */
import { assert } from '../base/assert.ts';
import type { Index } from '../base/brand.ts';
import type { RaftConfig } from './config.ts';
import { Inflight } from './inflight.ts';

/** Caps the exponential backoff between failed snapshots at 2^4 election timeouts. */
const SNAPSHOT_DOUBLINGS_MAX = 4;

export type ProgressMode =
	| { readonly mode: 'probe'; paused: boolean }
	| { readonly mode: 'replicate'; readonly inflight: Inflight }
	/** After installing the snapshot, the member needs the entries after `keepFrom`. `delivered` is the snapshot's index, once it has arrived. */
	| { readonly mode: 'snapshot'; readonly keepFrom: Index; delivered: Index | null };

export class Progress {
	state: ProgressMode = { mode: 'probe', paused: false };
	/** Highest index known to be durable on the member and to match the leader's log. */
	match = 0 as Index;
	/** Index of the next entry to send. */
	next: Index;
	/** The leader's tick count when the member last responded. */
	lastContactAt: number;
	/** True from the loss of the connection until the member's next response. */
	isReconnecting = false;
	/** Highest commit index sent to the member, or 0. */
	commitSent = 0 as Index;
	/** Highest commit index sent ahead of the member's acknowledgment. The member may have ignored it. */
	commitSentEarly = 0 as Index;
	/** Highest index that a client of that member is waiting for, after a write or a linearizable read. Every access change counts too. */
	awaited = 0 as Index;
	/** True if the member last reported that it has watchers, which wait for every entry. */
	hasWatchers = false;
	/** Highest index promised to the member (promises.ts). The member may have committed up to it. */
	promised = 0 as Index;
	/** The newest ReadIndex round that the member has acknowledged in this term. */
	readAcked = 0;
	/** The newest round that it has acknowledged together with its match index. */
	readAckedWithMatch = 0;
	/** The first index of the pending log read that loads entries for this member. Null if no read is pending. */
	fetching: Index | null = null;
	/** Forces an append even without new entries, to establish or recheck the match index. */
	forceAppend = false;
	/** True if `match` did not advance during the last heartbeat interval. The next heartbeat reply may then force an append. */
	mayForceAppend = true;
	/** While the member catches up from a snapshot: the log's `appendedBytes` when that snapshot was requested. Otherwise null. */
	catchUpBeganAt: number | null = null;
	#matchAtTick = 0 as Index;
	/** The number of consecutive failed snapshots, and the earliest leader tick at which the next one may be sent. */
	#snapshotsFailed = 0;
	#snapshotFrom = 0;
	readonly #config: RaftConfig;

	constructor(config: RaftConfig, next: Index, now: number) {
		this.#config = config;
		this.next = next;
		this.lastContactAt = now;
	}

	isActive(now: number, electionTicks: number): boolean {
		return now - this.lastContactAt < electionTicks;
	}

	becomeProbe(): void {
		// Entries covered by a delivered snapshot need not be sent again.
		const delivered = this.state.mode === 'snapshot' ? (this.state.delivered ?? this.match) : this.match;
		this.next = (Math.max(this.match, delivered) + 1) as Index;
		this.state = { mode: 'probe', paused: false };
		this.fetching = null;
	}

	/** Suspends probing until the member responds again. */
	pauseProbe(): void {
		this.forceAppend = false;
		if (this.state.mode === 'probe') {
			this.state.paused = true;
		}
	}

	becomeReplicate(): void {
		this.next = (this.match + 1) as Index;
		this.state = {
			mode: 'replicate',
			inflight: new Inflight({ countMax: this.#config.inflightAppendsMax, bytesMax: this.#config.inflightBytesMax }),
		};
		this.fetching = null;
	}

	becomeSnapshot(keepFrom: Index): void {
		this.state = { mode: 'snapshot', keepFrom, delivered: null };
		this.fetching = null;
	}

	/** Resets the snapshot backoff when the connection is lost, so that a snapshot can be sent as soon as the member reconnects. */
	linkLost(): void {
		this.isReconnecting = true;
		this.#snapshotsFailed = 0;
		this.#snapshotFrom = 0;
	}

	maySendSnapshot(now: number): boolean {
		return now >= this.#snapshotFrom;
	}

	/**
	 * Updates the snapshot backoff. The first failure may be just a broken connection, so it is retried immediately. Later retries back off
	 * exponentially, because the cause (such as a full disk) is likely to persist and each attempt copies the leader's whole store.
	 */
	snapshotEnded(ok: boolean, now: number, electionTicks: number): void {
		this.catchUpBeganAt = ok ? this.catchUpBeganAt : null;
		this.#snapshotsFailed = ok ? 0 : this.#snapshotsFailed + 1;
		if (this.#snapshotsFailed > 1) {
			this.#snapshotFrom = now + electionTicks * 2 ** Math.min(this.#snapshotsFailed - 1, SNAPSHOT_DOUBLINGS_MAX);
		}
	}

	/** Called before each periodic heartbeat. */
	tick(): void {
		this.mayForceAppend = this.match === this.#matchAtTick;
		this.#matchAtTick = this.match;
	}

	/** Records that the entries up to `last` were sent. For an empty append, `last` is next - 1. */
	sent(last: Index, bytes: number, commit: Index): void {
		assert(last >= this.next - 1, () => `append ends at ${last}, but the next index was already ${this.next}`);
		this.forceAppend = false;
		this.commitSent = Math.max(this.commitSent, Math.min(commit, last)) as Index;
		if (this.state.mode === 'probe') {
			this.state.paused = true;
		} else if (this.state.mode === 'replicate' && last >= this.next) {
			this.state.inflight.add(last, bytes);
			this.next = (last + 1) as Index;
		}
	}

	/** Returns true if the match index advanced. */
	accepted(match: Index): boolean {
		const hasAdvanced = match > this.match;
		if (hasAdvanced) {
			this.match = match;
			this.next = Math.max(this.next, match + 1) as Index;
		}
		if (this.state.mode === 'replicate') {
			this.state.inflight.freeUpTo(match);
		}
		return hasAdvanced;
	}

	/** Handles a rejected append whose previous index was `rejected`. The logs agree at most up to `hint`. Returns false for a stale rejection. */
	rejected(rejected: Index, hint: Index): boolean {
		switch (this.state.mode) {
			case 'replicate':
				if (rejected <= this.match) {
					return false;
				}
				this.becomeProbe();
				return true;
			case 'snapshot':
				if (rejected !== this.state.delivered) {
					return false;
				}
				// The snapshot was delivered, but the member crashed before installing it.
				this.state.delivered = null;
				this.becomeProbe();
				this.next = Math.max(Math.min(rejected, hint + 1), this.match + 1) as Index;
				return true;
			case 'probe':
				if (rejected !== this.next - 1) {
					return false;
				}
				this.next = Math.max(Math.min(rejected, hint + 1), this.match + 1) as Index;
				this.state.paused = false;
				this.fetching = null;
				return true;
		}
	}
}
