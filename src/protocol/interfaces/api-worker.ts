/**
 * The interface that an API worker offers to the front ends on its thread (gRPC, v2, health): admission control, proposals and linearizable reads.
 * Implemented by actors/api/api-actor.ts. Every `done` is called exactly once: asynchronously, or immediately if the request is rejected up front.
 */

import type { Index, Slot } from '../../base/brand.ts';
import type { EngineReader } from '../../base/engine.ts';
import type { MemberProgress } from '../../raft/member-progress.ts';
import type { RaftRole } from '../../raft/output.ts';
import type { TransferReason } from '../../raft/placement/report.ts';
import type { Identity } from '../../state/auth/identity.ts';
import type { KeyCounts } from '../../state/mvcc/key-counts.ts';
import type { CommandKind } from '../command.ts';
import type { QueryResults, RaftStatus } from '../messages.ts';
import type { ProposalDone } from './proposal-done.ts';
import type { V2Watches } from './v2-watches.ts';
import type { MemberWatches } from './watches.ts';

export type { MemberProgress };

export type LeaderView = RaftRole;

export interface DiskView {
	/** Free bytes available to the store, minus a safety margin, or null if unknown. Measured once per second. */
	readonly roomBytes: number | null;
	/** True if the disk is nearly full. Requests that add data are then rejected, unless a quorum of other voters have space. */
	readonly isShort: boolean;
	/** How long a disk operation has been outstanding, or 0 if none is overdue. */
	readonly waitedMilliseconds: number;
	/** True if requests must fail with `storage_stalled` without reading the store. A read could block or miss acknowledged writes. */
	readonly isStalled: boolean;
}

/** The result of a get that the store actor served directly. */
export interface FoundKey {
	readonly revision: number;
	/** The stored key-value, or null if the key does not exist. */
	readonly kv: Uint8Array | null;
}

/** If `code` is 0 and `found` is null, the caller must serve the read from `ApiWorker.reader`, which is now up to date. */
export type ReadDone = (code: number, found: FoundKey | null) => void;

/** `revision` is null unless the request had to wait. It then precedes every write that reached the leader after the request. */
export type AfterPromises = (revision: number | null) => void;

export interface ApiWorker {
	readonly disk: DiskView;
	/**
	 * Proposes a validated command. If the command was applied, `done` receives code 0 and the encoded response. Any other code (base/error-codes.ts)
	 * means a timeout, or a rejection by the store or by Raft. After a timeout, the command may still be applied. If there is no leader, the proposal
	 * is retried until the request times out or `done.clientCall` is over. Every member checks the permissions of `identity` at apply time
	 * (actors/store/command-execution.ts). The default identity, ANONYMOUS, has no permissions once authentication is enabled. A write that returns
	 * key-values can also succeed with RESPONSE_OUTLINED (outline-messages.ts).
	 */
	propose(kind: CommandKind, body: Uint8Array, done: ProposalDone, identity?: Identity): void;
	/** Like propose(), but faster: `done` may run before the write is committed to LMDB. For callers that only relay the response. */
	proposeEarlyAck(kind: CommandKind, body: Uint8Array, done: ProposalDone, identity?: Identity): void;
	/**
	 * Waits until all writes that the cluster acknowledged before the call are readable. Concurrent reads share a ReadIndex round. Pass `key` if only
	 * that key's current value is needed, so that the store actor can return the value directly.
	 */
	awaitLinearizable(done: ReadDone, key?: Uint8Array | null): void;
	/** Like awaitLinearizable(), but waits only until the entries that this member has already applied are readable. */
	awaitApplied(done: ReadDone, key?: Uint8Array | null): void;
	/** On the leader, waits briefly until the writes that followers may have acknowledged are applied. It never fails, and may call `done` at once. */
	awaitPromises(done: AfterPromises): void;
	/**
	 * Asks the leader to renew a lease or report its remaining TTL. The result reflects all previously acknowledged writes. TTLs are in seconds.
	 * `granted` is 0 if the lease does not exist. `code` has the same meaning as in propose(): after a timeout, the lease may still have been renewed.
	 */
	requestLease(id: bigint, renew: boolean, done: (code: number, remaining: number, granted: number) => void): void;
	/**
	 * Pins a revision for a long read, so that compaction does not delete its data. The pin lasts until the returned function is called, or until it
	 * expires after a compaction (actors/api/revision-pins.ts). A change of `progressOf` extends it.
	 * The pin is sent to the store actor asynchronously, so data can still be deleted before the pin takes effect.
	 */
	pinRevision(revision: number, progressOf: () => number): () => void;
	/**
	 * Reads the store as of its latest LMDB commit. Keys, leases and the revision may lag behind acknowledged writes, unless the caller has first
	 * called awaitLinearizable() or awaitApplied(). Other data, such as members and users, does not lag.
	 */
	readonly reader: EngineReader;
	/** Cached key counts of the store, for range requests. */
	readonly keyCounts: KeyCounts;
	readonly leaderView: LeaderView;
	/** The small number that identifies this member in the Raft core, or 0 until known. */
	readonly selfSlot: Slot;
	readonly applied: Index;
	/** The keyspace revision at `applied`. */
	readonly revision: number;
	/** The result is null if the raft actor did not respond before the request timed out. */
	queryStatus(done: (status: RaftStatus | null) => void): void;
	/** Defragments this member's store. The result is null if too many such requests wait, or if the member stops. */
	defragment(done: (result: QueryResults['defragment'] | null) => void): void;
	/** Queries each member's replication progress. The result is empty unless this member is the leader, and null on a timeout. */
	queryProgress(done: (progress: readonly MemberProgress[] | null) => void): void;
	/** Transfers leadership to `target`, or to the best successor if `target` is NO_MEMBER. Fails on a timeout or if this member is not the leader. */
	moveLeader(target: Slot, reason: TransferReason, done: (code: number) => void): void;
	/** True while this member is a learner. A learner rejects most client requests, unless it is a read replica. */
	readonly isLearner: boolean;
	/** True while this member is a learner with --read-replica. It then serves clients as a follower does. */
	readonly isReadReplica: boolean;
	/** Calls `listener` once, after three election timeouts without a known leader. Returns a function that removes the listener. */
	onLeaderless(listener: () => void): () => void;
	/**
	 * Delays a call of this size until a leader is known, and then calls `done` with 0. Once the member has had no leader for one election timeout, or
	 * if it is stopping or too many calls wait, `done` receives an error code instead, possibly at once.
	 */
	awaitLeader(bytes: number, done: (code: number) => void): void;
	readonly watches: MemberWatches;
	readonly v2Watches: V2Watches;
	/** The requests in flight, as a fraction of the admission limit (0 to 1). */
	readonly fullness: number;
	/** Incremented whenever tenants or their limits may have changed. 0 if there are no tenants. */
	readonly tenantChanges: number;
	/** True once the member has published its name and client URLs and has seen a leader. The health service then reports SERVING. */
	readonly isServing: boolean;
	/** True during shutdown. Requests must not start waiting for future events while this is set. */
	readonly isStopping: boolean;
}
