/**
 * Connects leader placement (raft/placement) to the raft actor. It takes the measurements, exchanges the reports, and passes the planner's decisions
 * to the Raft core. It also logs and counts every leadership transfer, whatever started it.
 */
import type { Slot } from '../../base/brand.ts';
import { RECOVERED_AT_BYTES } from '../../base/disk-thresholds.ts';
import { MILLISECONDS_PER_SECOND } from '../../base/duration.ts';
import { counter, gauge, type Metric } from '../../base/metric.ts';
import type { DiskState } from '../../protocol/disk-messages.ts';
import type { Clock } from '../../protocol/interfaces/clock.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import type { ClusterMember, Persisted } from '../../protocol/messages.ts';
import { decodeReport, encodeReport } from '../../protocol/placement-codec.ts';
import type { LeaderPlacementView, MemberPlacement } from '../../protocol/placement-view.ts';
import type { RaftConfig } from '../../raft/config.ts';
import type { RaftCore } from '../../raft/core.ts';
import { PlacementPlanner, type PlacementSettings } from '../../raft/placement/planner.ts';
import { isIdle, predictLatency } from '../../raft/placement/prediction.ts';
import { REPORT_MILLISECONDS, type StartedTransfer, TRANSFER_REASONS, type TransferReason } from '../../raft/placement/report.ts';
import { membersOf } from '../../raft/quorum.ts';
import type { Outbox } from '../actor.ts';

export interface RaftPlacementOptions extends Pick<RaftConfig, 'self' | 'boot'> {
	readonly settings: PlacementSettings;
	readonly tickMilliseconds: number;
}

export interface RaftPlacementPorts {
	readonly outbox: Outbox<'raft'>;
	readonly logger: Logger;
	readonly clock: Clock;
}

/** A member counts as down after this many report intervals or election timeouts without a report, whichever is longer. */
const STALE_FACTOR = 3;
const HISTORY_MAX = 64;

export const NO_PLACEMENT: LeaderPlacementView = {
	leader: null,
	isAutomatic: false,
	holdSeconds: 0,
	isIdle: true,
	recommendation: null,
	members: [],
	transfers: [],
};

export class RaftPlacement {
	readonly planner: PlacementPlanner;
	/** The members table, for IDs and names. */
	members: readonly ClusterMember[] = [];
	readonly #options: RaftPlacementOptions;
	readonly #ports: RaftPlacementPorts;
	readonly #transfers = new Map<TransferReason, number>(TRANSFER_REASONS.map((reason) => [reason, 0]));
	/** The last transfer of each recent term, oldest first, for the dashboard's list of elections. */
	#history: readonly StartedTransfer[] = [];
	#reportedAt = 0;
	#isDraining = false;
	/** The WAL batch whose fsync is being timed, or 0, and when it was appended. */
	#timedBatch = 0;
	#timedFrom = 0;

	constructor(options: RaftPlacementOptions, ports: RaftPlacementPorts) {
		this.planner = new PlacementPlanner(options, options.settings);
		this.#options = options;
		this.#ports = ports;
	}

	opened(core: RaftCore): void {
		core.step({ kind: 'priorities', priorities: this.planner.priorities() });
	}

	tick(core: RaftCore): void {
		const { planner } = this;
		const { tickMilliseconds } = this.#options;
		planner.now += tickMilliseconds;
		const milliseconds = planner.now - this.#reportedAt;
		if (milliseconds < REPORT_MILLISECONDS) {
			return;
		}
		this.#reportedAt = planner.now;
		const status = core.status();
		planner.endInterval(status, {
			milliseconds,
			staleMilliseconds: STALE_FACTOR * Math.max(milliseconds, core.timing.electionTicks * tickMilliseconds),
		});
		core.step({ kind: 'priorities', priorities: planner.priorities() });
		const planned = status.role === 'leader' && !this.#isDraining ? planner.plan(status) : null;
		if (planned !== null) {
			core.step({ kind: 'transfer', target: planned.to, reason: planned.reason });
		}
		this.#sendReport(core);
	}

	/** Returns false if the report is malformed. */
	received(core: RaftCore, from: Slot, bytes: Uint8Array): boolean {
		const report = decodeReport(bytes);
		if (report !== null) {
			this.planner.received(from, report);
			this.#remember(report.transfer);
			core.step({ kind: 'priorities', priorities: this.planner.priorities() });
		}
		return report !== null;
	}

	appended(batch: number): void {
		if (this.#timedBatch === 0 && this.planner.measurements.needsFsyncSample) {
			this.#timedBatch = batch;
			this.#timedFrom = this.#ports.clock();
		}
	}

	persisted({ batch, at }: Persisted): void {
		if (this.#timedBatch !== 0 && batch >= this.#timedBatch) {
			this.#timedBatch = 0;
			this.planner.measurements.recordFsync(Math.max(0, at - this.#timedFrom) * MILLISECONDS_PER_SECOND);
		}
	}

	diskChanged({ roomBytes, isSlow }: DiskState): void {
		this.planner.isAvailable = !this.#isDraining && !isSlow && (roomBytes ?? RECOVERED_AT_BYTES) >= RECOVERED_AT_BYTES;
	}

	/** Reports the shutdown at once, so that no leader hands over to this member. */
	drain(core: RaftCore): void {
		this.#isDraining = true;
		this.planner.isAvailable = false;
		this.#sendReport(core);
	}

	/** Must run before the core's messages are posted, so that the other members learn the reason for a transfer before its election. */
	announceTransfer(core: RaftCore): void {
		const transfer = core.takeStartedTransfer();
		if (transfer === null) {
			return;
		}
		const { to, reason } = transfer;
		this.planner.transferStarted(transfer);
		this.#remember(transfer);
		this.#transfers.set(reason, (this.#transfers.get(reason) ?? 0) + 1);
		const { members, leader } = this.view(core);
		const target = members.find(({ id }) => id === this.members.find(({ slot }) => slot === to)?.id);
		const fields = { reason, to: target?.name ?? '', 'transferee-member-id': target?.id ?? '' };
		const own = members.find(({ id }) => id === leader);
		const figures = {
			...(reason === 'latency' ? { 'predicted-ms': round(target?.predictedMilliseconds), 'current-ms': round(own?.predictedMilliseconds) } : {}),
			...(reason === 'slow_disk' ? { 'fsync-ms': round(own?.fsyncMilliseconds), 'transferee-fsync-ms': round(target?.fsyncMilliseconds) } : {}),
		};
		this.#ports.logger.log(reason.endsWith('_disk') ? 'warn' : 'info', 'transferring leadership', { ...fields, ...figures });
		this.#sendReport(core);
	}

	/** Describes the state of leader placement with member IDs and names instead of slots, for display. */
	view(core: RaftCore): LeaderPlacementView {
		const { planner, members } = this;
		const status = core.status();
		const { membership, leader } = status;
		const reports = planner.reports(status);
		const ids = new Map(members.map(({ slot, id }) => [slot, id]));
		const describe = ({ slot, id, name, isLearner }: ClusterMember): MemberPlacement => {
			const [report, record] = [reports.get(slot), planner.records.get(slot)];
			const probation = record?.probationAt(planner.now, false) ?? 0;
			const predicted = membership.voters.includes(slot) ? predictLatency(slot, reports, membership) : Number.POSITIVE_INFINITY;
			return {
				id,
				name,
				isLearner,
				condition: slot === this.#options.self ? (report?.isHealthy === true ? 'ready' : 'unhealthy') : (record?.condition ?? 'unknown'),
				priority: (report ?? record?.report)?.priority ?? null,
				probationSeconds: Number.isFinite(probation) && slot !== leader ? Math.ceil(probation / MILLISECONDS_PER_SECOND) : 0,
				fsyncMilliseconds: report === undefined || report.fsyncMilliseconds === 0 ? null : report.fsyncMilliseconds,
				writesPerSecond: report?.writesPerSecond ?? null,
				rttMilliseconds: Object.fromEntries(
					[...(report?.rtts ?? [])].flatMap(([to, rtt]) => (ids.has(to) && reports.has(to) ? [[ids.get(to), rtt]] : [])),
				),
				predictedMilliseconds: Number.isFinite(predicted) ? predicted : null,
			};
		};
		const recommended = planner.recommendation(leader, reports, membership);
		return {
			leader: ids.get(leader) ?? null,
			isAutomatic: reports.get(leader)?.isAutomatic ?? false,
			holdSeconds: Math.ceil((reports.get(leader)?.holdMilliseconds ?? 0) / MILLISECONDS_PER_SECOND),
			isIdle: isIdle(reports),
			recommendation: recommended === null ? null : { id: ids.get(recommended.to) ?? '', reason: recommended.reason },
			members: members.map(describe),
			transfers: this.#history.map(({ term, to, reason }) => ({ term, to: ids.get(to) ?? '', reason })),
		};
	}

	metrics(core: RaftCore | null): readonly Metric[] {
		const transfers = [...this.#transfers].map(([reason, value]) => ({ labels: { reason }, value }));
		const predictions = (core === null ? [] : this.view(core).members).flatMap(({ id, predictedMilliseconds }) =>
			predictedMilliseconds === null ? [] : [{ labels: { leader: id }, value: predictedMilliseconds / MILLISECONDS_PER_SECOND }],
		);
		return [
			counter('quorate_leader_transfers_total', 'Leadership transfers that this member started as leader, by reason.', transfers),
			gauge('quorate_leader_priority', "This member's --leader-priority.", this.#options.settings.priority),
			gauge('quorate_leader_predicted_write_seconds', 'Predicted mean write latency with each voter as leader, from RTTs and fsyncs.', predictions),
		];
	}

	#remember(transfer: StartedTransfer | null): void {
		if (transfer !== null) {
			const others = this.#history.filter(({ term }) => term !== transfer.term);
			this.#history = [...others, transfer].sort((a, b) => a.term - b.term).slice(-HISTORY_MAX);
		}
	}

	#sendReport(core: RaftCore): void {
		const status = core.status();
		const to = membersOf(status.membership).filter((slot) => slot !== this.#options.self);
		if (to.length > 0) {
			this.#ports.outbox.post('peer', { kind: 'send_report', to, bytes: encodeReport(this.planner.ownReport(status)) });
		}
	}
}

function round(milliseconds: number | null | undefined): number {
	return Number((milliseconds ?? 0).toFixed(1));
}
