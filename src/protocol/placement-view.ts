/** One member's view of leader placement, as plain data for the dashboard and `quorate check latency`. Member IDs are in hex. */
import type { MemberCondition } from '../raft/placement/member-record.ts';
import type { Recommendation } from '../raft/placement/policy.ts';
import type { TransferReason } from '../raft/placement/report.ts';

export interface LeaderPlacementView {
	/** Null while there is no leader. */
	readonly leader: string | null;
	/** True if the leader runs with --leader-placement=auto. */
	readonly isAutomatic: boolean;
	/** The time for which a manual transfer still suspends automatic ones. */
	readonly holdSeconds: number;
	/** True if there are too few writes to tell where they arrive. The predictions then assume the same load on every voter. */
	readonly isIdle: boolean;
	/** The member that should lead instead, or null if the leader should stay. Computed whether or not placement is automatic. */
	readonly recommendation: { readonly id: string; readonly reason: Recommendation['reason'] } | null;
	readonly members: readonly MemberPlacement[];
	/** The recent transfers that this member has learned of. `term` is the term in which the transfer started, and `to` is the target's ID. */
	readonly transfers: readonly { readonly term: number; readonly to: string; readonly reason: TransferReason }[];
}

export interface MemberPlacement {
	readonly id: string;
	readonly name: string;
	readonly isLearner: boolean;
	/** `unknown` if the member has sent no report to this process, for example because it is down. All measurements are then null or empty. */
	readonly condition: MemberCondition | 'unknown';
	readonly priority: number | null;
	/** The time until a member that is ready may receive leadership automatically. */
	readonly probationSeconds: number;
	/** The median time from an append to the end of the member's fsync, in the last second that had writes. */
	readonly fsyncMilliseconds: number | null;
	/** The rate of writes that this member's own clients submit. */
	readonly writesPerSecond: number | null;
	/** The lowest of the last five RTTs that this member measured to each other member, by ID. */
	readonly rttMilliseconds: Readonly<Record<string, number>>;
	/** The mean write latency with this member as leader, without CPU time and the client's RTT. Null for a learner, or if measurements are missing. */
	readonly predictedMilliseconds: number | null;
}
