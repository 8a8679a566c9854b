/** A read-only view of the leader's replication progress, used to validate membership changes. */
import type { Index, Slot } from '../base/brand.ts';
import type { Replica } from './replica.ts';

export interface MemberProgress {
	readonly slot: Slot;
	/** Highest index known to be durable on the member. For the leader itself, its last index. */
	readonly match: Index;
	/** True if the member has responded within the last election timeout. */
	readonly isActive: boolean;
	/** The member's rank as a successor. Absent for the leader itself, and if the progress was fetched from another member. */
	readonly priority?: number;
}

/** Returns null unless this member is the leader. */
export function progressOf(replica: Replica): readonly MemberProgress[] | null {
	const { state, log, self } = replica;
	if (state.role !== 'leader') {
		return null;
	}
	const others = [...state.progress].map(([slot, progress]) => ({
		slot,
		match: progress.match,
		isActive: progress.isActive(state.now, replica.outageTicks),
		priority: replica.priorityOf(slot),
	}));
	return [{ slot: self, match: log.last, isActive: true }, ...others];
}
