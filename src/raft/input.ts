/** The inputs of the Raft core. Notifications are named with past participles, and requests with imperatives. */
import type { Index, RequestId, Slot, Term } from '../base/brand.ts';
import type { Envelope } from './message.ts';
import type { TransferReason } from './placement/report.ts';
import type { Entry, EntryKind, Membership } from './state.ts';
import type { Witness } from './witnesses.ts';

export type RaftInput =
	/** One tick has elapsed. config/ticks.ts defines its length. */
	| { readonly kind: 'tick' }
	/**
	 * Proposes a command or a membership change. The proposal is either applied, or reported in the `refused` output, or its outcome stays unknown. If
	 * `onlyTerm` is set, the proposal is never forwarded: it is rejected unless this member is the leader in that term.
	 */
	| {
			readonly kind: 'propose';
			readonly onlyTerm: Term | null;
			readonly requestId: RequestId;
			readonly entryKind: EntryKind;
			readonly data: Uint8Array;
	  }
	/** Repeats a proposal that may have been lost with the connection to the leader. It is appended at most once. */
	| { readonly kind: 'resend'; readonly requestId: RequestId; readonly entryKind: EntryKind; readonly data: Uint8Array }
	/**
	 * ReadIndex: requests the index that a linearizable read must wait for. The result appears in the `granted` or `refused` output. A granted index
	 * may be uncommitted, so a read that still waits for it after a leader change must be repeated.
	 */
	| { readonly kind: 'read_index'; readonly requestId: RequestId; readonly witness: Witness | null }
	/** A message from another member. The core must not throw, whatever the message contains. */
	| { readonly kind: 'received'; readonly envelope: Envelope }
	/** The log has fsynced this batch and all earlier ones. `lastIndex` and `lastTerm` echo the batch's last entry, as a consistency check. */
	| { readonly kind: 'persisted'; readonly batch: number; readonly lastIndex: Index; readonly lastTerm: Term }
	/** The response to a `fetch` output: entries from `purpose.lo` on, possibly fewer than requested. Empty only if they have been compacted. */
	| { readonly kind: 'fetched'; readonly purpose: FetchPurpose; readonly entries: readonly Entry[] }
	/** The store has applied the entries up to `upTo`. `membership` is null unless it changed. */
	| { readonly kind: 'applied'; readonly upTo: Index; readonly membership: Membership | null }
	/** The store has written a durable checkpoint. The log may be compacted up to it, except for entries that slow followers may need. */
	| { readonly kind: 'checkpointed'; readonly index: Index; readonly term: Term }
	/** A complete, verified snapshot from a leader is on disk at `path`. */
	| {
			readonly kind: 'snapshot_received';
			readonly from: Slot;
			readonly leaderTerm: Term;
			readonly index: Index;
			readonly term: Term;
			readonly path: string;
	  }
	/** The store has installed and checkpointed the snapshot. */
	| { readonly kind: 'restored'; readonly index: Index; readonly term: Term; readonly membership: Membership }
	/** The store could not install the snapshot and is unchanged. */
	| { readonly kind: 'restore_failed'; readonly index: Index; readonly term: Term }
	/** Sending the snapshot at `index` to a follower has succeeded or failed. */
	| { readonly kind: 'snapshot_sent'; readonly to: Slot; readonly index: Index; readonly ok: boolean }
	/** Sends the commit index to followers that still lack it. The caller issues this input shortly after an `unsentCommit` output. */
	| { readonly kind: 'notify_commit'; readonly upTo: Index }
	/** A connection to a member was established. */
	| ({ readonly kind: 'link_up'; readonly member: Slot } & PeerFeatures)
	/** The first watch on this member has begun, or the last one has ended. */
	| { readonly kind: 'watchers_changed'; readonly hasWatchers: boolean }
	/** The connection to a member was lost. This is only a hint to start probing: the member may still be alive. */
	| { readonly kind: 'link_down'; readonly member: Slot }
	/** The first redial after a `link_down` has failed, so the member's process has probably ended. */
	| { readonly kind: 'unreachable'; readonly member: Slot }
	/** The order in which members should succeed a leader: the higher the number, the earlier. */
	| { readonly kind: 'priorities'; readonly priorities: ReadonlyMap<Slot, number> }
	/** The store has applied a new election timeout. Members without automatic tuning ignore it. */
	| { readonly kind: 'tuned'; readonly electionTicks: number }
	/** The member is shutting down. A leader transfers leadership. */
	| { readonly kind: 'drain' }
	/** Transfers leadership. A target of NO_MEMBER selects the best successor. */
	| { readonly kind: 'transfer'; readonly target: Slot; readonly reason: TransferReason };

/** What another member has reported in the handshake of a connection. */
export interface PeerFeatures {
	/** True if its member list has the name of this member, which must therefore have run before. */
	readonly knowsName: boolean;
}

/** Identifies a fetch of old entries and its recipient: a follower, or the store if `member` is NO_MEMBER. */
export interface FetchPurpose {
	readonly member: Slot;
	readonly lo: Index;
	readonly hi: Index;
}
