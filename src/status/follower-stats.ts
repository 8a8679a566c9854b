/** Computes a follower's replication lag and RTT, without showing misleading values for a follower that is down. */
import type { LinkState, MemberRow, MemberState } from '../protocol/interfaces/dashboard-state.ts';

/**
 * Returns how many entries the member is behind the leader, or null if unknown. A new leader keeps a match index of 0 for a member that is down. In
 * that case, the last index that the member itself reported is used.
 */
export function entriesBehind(member: Pick<MemberRow, 'id' | 'state'>, leader: MemberState | null): number | null {
	if (leader === null) {
		return null;
	}
	const match = leader.progress.find(({ id }) => id === member.id)?.match ?? 0;
	const known = member.id === leader.id ? leader.lastIndex : match > 0 ? match : (member.state?.lastIndex ?? null);
	return known === null ? null : Math.max(0, leader.lastIndex - known);
}

/** Returns the current RTT in milliseconds, or null if the member is not responding or has not been measured yet. */
export function currentRtt(link: LinkState | undefined): number | null {
	return link === undefined || link.isLate || link.count === 0 ? null : link.current;
}
