/**
 * The Raft messages that members exchange. Each kind has its own type, with no optional fields. Every message is wrapped in an Envelope (from, to,
 * term). The wire format is in protocol/peer-codec.ts.
 */
import type { Index, Slot, Term } from '../base/brand.ts';
import type { Entry, EntryKind } from './state.ts';

/** RequestVote (Raft thesis 3.6.1). `force` is set during a leadership transfer: voters then respond even if they have a live leader. */
export interface VoteRequest {
	readonly kind: 'vote_request';
	readonly lastIndex: Index;
	readonly lastTerm: Term;
	readonly force: boolean;
}
export interface VoteReply {
	readonly kind: 'vote_reply';
	readonly granted: boolean;
}
/** Queries whether a vote in the envelope's term would be granted, without changing any member's term or vote (thesis 9.6). */
export interface PreVoteRequest {
	readonly kind: 'pre_vote_request';
	readonly lastIndex: Index;
	readonly lastTerm: Term;
}
/** The envelope carries the proposed term if the pre-vote is granted, and the voter's current term otherwise. */
export interface PreVoteReply {
	readonly kind: 'pre_vote_reply';
	readonly granted: boolean;
}
export interface AppendRequest {
	readonly kind: 'append_request';
	readonly previousIndex: Index;
	readonly previousTerm: Term;
	readonly entries: readonly Entry[];
	readonly commit: Index;
}
/** All entries up to `match` are durable on the sender. */
export interface AppendAccepted {
	readonly kind: 'append_accepted';
	readonly match: Index;
}
/** The follower has no matching entry at `rejected` (the request's previousIndex). The hint is the last entry at which the logs may agree. */
export interface AppendRejected {
	readonly kind: 'append_rejected';
	readonly rejected: Index;
	readonly hintIndex: Index;
	readonly hintTerm: Term;
}
/** `commit` never exceeds the receiver's match index. `read` is the ID of the newest ReadIndex round, or 0 if there is none. */
export interface Heartbeat {
	readonly kind: 'heartbeat';
	readonly commit: Index;
	readonly read: number;
}
/** The response to a heartbeat or an append of a stale term. It makes the sender step down. */
export interface HeartbeatReply {
	readonly kind: 'heartbeat_reply';
	readonly read: number;
}
/** The response to a heartbeat of the current term. `match` is as in AppendAccepted, or 0 if the sender does not know it. */
export interface HeartbeatStatus {
	readonly kind: 'heartbeat_status';
	readonly read: number;
	readonly match: Index;
	readonly hasWatchers: boolean;
}
/** The entries up to `index` are committed once the receiver has fsynced them (promises.ts). Valid only in the envelope's term. */
export interface CommitPromise {
	readonly kind: 'commit_promise';
	readonly index: Index;
}
/** Makes the target of a leadership transfer start an election immediately (thesis 3.10). */
export interface TimeoutNow {
	readonly kind: 'timeout_now';
}
/** Proposals from a follower's clients, in order. The receiver drops the sequence numbers that it has already seen for that `boot`. */
export interface ForwardPropose {
	readonly kind: 'forward_propose';
	/** Random 48-bit ID of the sender's process. */
	readonly boot: number;
	/** Sequence number of the first proposal. The others follow consecutively. */
	readonly sequence: number;
	/** The kind of each proposal: command or membership. */
	readonly kinds: readonly EntryKind[];
	readonly proposals: readonly Uint8Array[];
}
/** The receiver did not append `count` forwarded proposals, starting at `sequence`. They are safe to retry. `boot` echoes the request. */
export interface ForwardRefused {
	readonly kind: 'forward_refused';
	readonly boot: number;
	readonly sequence: number;
	readonly count: number;
	readonly code: number;
}
/** Requests a read index that the leader has confirmed. The response is a ReadReply. */
export interface ForwardRead {
	readonly kind: 'forward_read';
	readonly context: number;
}
/** An `index` of 0 means that the read was rejected. Because of commit promises, `index` may not be committed yet. */
export interface ReadReply {
	readonly kind: 'read_reply';
	readonly context: number;
	readonly index: Index;
}
/** Like ForwardRead, but the response may also be a ReadOffer. `match` is as in HeartbeatStatus. */
export interface ReadRequest {
	readonly kind: 'read_request';
	readonly context: number;
	readonly match: Index;
	/** Identifies the configuration in which the sender collects a quorum of witnesses (witnesses.ts). It is 0 if the sender collects none. */
	readonly membershipIndex: Index;
}
/** A committed index that is a valid read index once the receiver has a quorum of witnesses for the envelope's term. */
export interface ReadOffer {
	readonly kind: 'read_offer';
	readonly context: number;
	readonly index: Index;
}
/** Queries whether the receiver is still in the envelope's term. A receiver in a later term does not respond. */
export interface WitnessRequest {
	readonly kind: 'witness_request';
	readonly context: number;
}
export interface WitnessReply {
	readonly kind: 'witness_reply';
	readonly context: number;
}
/**
 * Announces that this entry and all earlier ones are committed. It is valid in any term. A voter uses it to report the latest membership entry to a
 * candidate. A candidate that has the entry but does not know that it is committed would stay stuck on the old membership (etcd-io/etcd#12359).
 */
export interface Committed {
	readonly kind: 'committed';
	readonly index: Index;
	readonly entryTerm: Term;
}
/** A latency probe, sent by a leader that has automatic tuning enabled (probes.ts). The receiver may safely drop it. */
export interface TimingRequest {
	readonly kind: 'timing_request';
	/** The leader's tick count when it sent the probe. */
	readonly stamp: number;
}
/** All in ticks. `silence` (heartbeat gap) and `fsync` are recent maximums. `electionTicks` is the sender's timeout, or 0 if it is not tuned. */
export interface TimingReply {
	readonly kind: 'timing_reply';
	readonly stamp: number;
	readonly silence: number;
	readonly fsync: number;
	readonly electionTicks: number;
}
/** Snapshots have no message here. The peer actor streams them, and the follower responds with append_accepted or append_rejected. */

export type PeerMessage =
	| VoteRequest
	| VoteReply
	| PreVoteRequest
	| PreVoteReply
	| AppendRequest
	| AppendAccepted
	| AppendRejected
	| Heartbeat
	| HeartbeatReply
	| HeartbeatStatus
	| CommitPromise
	| TimeoutNow
	| ForwardPropose
	| ForwardRefused
	| ForwardRead
	| ReadReply
	| ReadRequest
	| ReadOffer
	| WitnessRequest
	| WitnessReply
	| Committed
	| TimingRequest
	| TimingReply;

export interface Envelope {
	readonly from: Slot;
	readonly to: Slot;
	readonly term: Term;
	readonly message: PeerMessage;
}
