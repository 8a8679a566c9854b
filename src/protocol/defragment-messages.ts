/** Messages between a member's actors about defragmentation. */

export interface DefragmentFailure {
	readonly isDiskFull: boolean;
	readonly text: string;
}

/** A defragmentation or an announced snapshot has made a new generation. Sent to all API and watch workers, which reply with `store_move_seen`. */
export interface StoreMoved {
	readonly kind: 'store_moved';
	readonly generation: number;
}

export interface StoreMoveSeen {
	readonly kind: 'store_move_seen';
	readonly workerId: number;
}
