/** Messages between a member's actors about low disk space and storage stalls. */

import type { RequestId } from '../base/brand.ts';

/** The disk status that a member reports to its peers, as JSON. */
export interface DiskState {
	/** Free bytes available to the store, minus a safety margin. Negative if less than the margin is free, and null if unknown. */
	readonly roomBytes: number | null;
	/** The space that one deletion can use, including the margin. Null if the disk has space for any deletion, or if unknown. */
	readonly usableBytes: number | null;
	/** True if storage has stalled for so long that this member should not become the leader. */
	readonly isSlow: boolean;
}

/** From the raft actor to every API worker. Sent whenever the wait for an overdue storage operation changes, and with 0 when it ends. */
export interface StorageStalled {
	readonly kind: 'storage_stall';
	readonly milliseconds: number;
}

/** From an API worker to the raft actor. Sent when a read has waited so long for the store that it is a stall, then with 0 when the store responds. */
export interface StoreOverdue {
	readonly kind: 'store_overdue';
	readonly workerId: number;
	readonly milliseconds: number;
}

/** From API worker 0 to the peer actor, which reports this state to other members on request, and to the raft actor for leader placement. */
export interface DiskChanged extends DiskState {
	readonly kind: 'disk_changed';
}

/** From API worker 0 to the store. A quorum of members each have at least `roomBytes` free. Null if no limit is known. */
export interface QuorumFreeSpace {
	readonly kind: 'quorum_free_space';
	readonly roomBytes: number | null;
}

/** The space that a deletion needs on every voter. The leader records it, so that concurrent deletions do not count on the same space. */
export interface SpaceReservation {
	/** Unique among the reservations of one member. */
	readonly id: string;
	/** 0 releases the reservation. */
	readonly bytes: number;
}

/** From an API worker of the leader to its peer actor, which responds with a `query_result`. */
export interface ReserveSpace extends SpaceReservation {
	readonly kind: 'reserve_space';
	readonly requestId: RequestId;
}
