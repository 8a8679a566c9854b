/** The raft actor's metrics. Those that also exist in etcd use etcd's names. */
import { NO_MEMBER, type Slot } from '../../base/brand.ts';
import { counter, gauge, type Metric } from '../../base/metric.ts';
import type { Clock } from '../../protocol/interfaces/clock.ts';
import type { CoreStatus } from '../../raft/core.ts';

/** A tick that comes more than this many configured heartbeat intervals after the previous one counts as a delayed heartbeat. */
const DELAYED_INTERVALS = 2;

export class RaftMeter {
	readonly #clock: Clock;
	readonly #heartbeatSeconds: number;
	#leader: Slot = NO_MEMBER;
	#leaderChanges = 0;
	#delayedHeartbeats = 0;
	#tickedAt: number | null = null;

	constructor(clock: Clock, heartbeatSeconds: number) {
		this.#clock = clock;
		this.#heartbeatSeconds = heartbeatSeconds;
	}

	/** As in etcd, counts a change only if the new leader differs from the last known leader. Losing the leader is not a change. */
	recordLeader(leader: Slot): void {
		if (leader !== NO_MEMBER && leader !== this.#leader) {
			this.#leader = leader;
			this.#leaderChanges += 1;
		}
	}

	ticked(isLeader: boolean): void {
		const now = this.#clock();
		if (isLeader && this.#tickedAt !== null && now - this.#tickedAt > DELAYED_INTERVALS * this.#heartbeatSeconds) {
			this.#delayedHeartbeats += 1;
		}
		this.#tickedAt = isLeader ? now : null;
	}

	/** `status` is null until the core has started. */
	metrics(status: CoreStatus | null): readonly Metric[] {
		return [
			gauge('etcd_server_has_leader', '1 if this member has a leader, otherwise 0.', Number(status !== null && status.leader !== NO_MEMBER)),
			gauge('etcd_server_is_leader', '1 if this member is the leader, otherwise 0.', Number(status?.role === 'leader')),
			counter('etcd_server_leader_changes_seen_total', 'Leader changes that this member has seen.', this.#leaderChanges),
			counter('etcd_server_heartbeat_send_failures_total', 'Heartbeats that this leader sent late because it was busy.', this.#delayedHeartbeats),
			gauge('etcd_server_proposals_committed_total', 'Raft commit index.', status?.commit ?? 0),
			gauge('quorate_raft_term', 'Current Raft term.', status?.term ?? 0),
			gauge('quorate_raft_first_index', 'Index of the oldest log entry. Followers that need older entries get a snapshot.', status?.first ?? 0),
			gauge('quorate_raft_last_index', 'Index of the last entry in the log.', status?.last ?? 0),
			gauge('quorate_raft_applied_index', 'Index of the last applied entry.', status?.applied ?? 0),
		];
	}
}
