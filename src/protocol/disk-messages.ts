/** Messages between the actors of one member about a disk that is short of space or does not respond. */

/** What a member reports of its disk to the other members. */
export interface DiskState {
	/** What the store may still take before it touches the margin; negative once it has. null: unknown. */
	readonly roomBytes: number | null;
	/** Storage has kept the member waiting for long enough that it should not become the leader. */
	readonly isSlow: boolean;
}

/** Raft to every lane: on each tick while an operation of the disk is overdue, and once with 0 afterwards. */
export interface StorageWaits {
	readonly kind: 'storage_waits';
	readonly milliseconds: number;
}

/** Lane 0 to the peer actor, which answers other members from it. */
export interface DiskChanged extends DiskState {
	readonly kind: 'disk_changed';
}

/** Lane 0 to the store: the room that a majority of the voters has at least. null: no limit is known. */
export interface QuorumRoom {
	readonly kind: 'quorum_room';
	readonly roomBytes: number | null;
}
