/**
 * Leader placement on one member: produces this member's reports, tracks those of the others, and plans transfers while this member leads. It only
 * reads the Raft state. The raft actor passes its decisions to the core. Times are in milliseconds since the process started.
 */
import { NO_MEMBER, type Slot, type Term } from '../../base/brand.ts';
import type { CoreStatus } from '../core.ts';
import { membersOf } from '../quorum.ts';
import type { Membership } from '../state.ts';
import { Measurements } from './measurements.ts';
import { MemberRecord } from './member-record.ts';
import { type Contender, type Recommendation, recommend, TransferPolicy } from './policy.ts';
import { isIdle, predictLatency, type Reports } from './prediction.ts';
import { DEFAULT_PRIORITY, type PlacementReport, type StartedTransfer, type TransferReason, UNFIT_PRIORITY } from './report.ts';

export interface PlacementSettings {
	/** --leader-priority */
	readonly priority: number;
	/** --leader-placement=auto */
	readonly isAutomatic: boolean;
	/** --manual-leader-hold */
	readonly holdMilliseconds: number;
}

export type RaftView = Pick<CoreStatus, 'membership' | 'commit' | 'applied' | 'isTransferring'>;

interface Leadership {
	readonly leader: Slot;
	readonly term: Term;
	readonly since: number;
	readonly policy: TransferPolicy;
	/** When a manual transfer chose this leader, or null. Tracked only on the leader. */
	chosenAt: number | null;
}

/** A leader that hands over for one of these reasons has not failed. */
const PLANNED: ReadonlySet<TransferReason> = new Set(['manual', 'priority', 'latency']);

export class PlacementPlanner {
	readonly measurements = new Measurements();
	readonly records = new Map<Slot, MemberRecord>();
	now = 0;
	/** False while this member is shutting down, or its disk is stalled or nearly full. */
	isAvailable = true;
	readonly #self: Slot;
	readonly #boot: number;
	readonly #settings: PlacementSettings;
	/** The last known leadership. It is kept while there is no leader. */
	#leadership: Leadership | null = null;
	#transfer: StartedTransfer | null = null;
	#isTransferPending = false;
	/** The commit index at the end of the last three intervals, oldest first. A member lags if it has not applied the oldest. */
	#commits: readonly number[] = [];

	constructor({ self, boot }: { readonly self: Slot; readonly boot: number }, settings: PlacementSettings) {
		this.#self = self;
		this.#boot = boot;
		this.#settings = settings;
	}

	received(from: Slot, report: PlacementReport): void {
		const record = this.records.get(from) ?? new MemberRecord(report);
		this.records.set(from, record);
		record.update(report, { now: this.now, appliedMin: this.#commits[0] ?? 0 });
		this.#noteManualTransfer(report);
	}

	leaderChanged(leader: Slot, term: Term): void {
		const former = this.#leadership;
		if (leader === NO_MEMBER || term === former?.term) {
			return;
		}
		const record = former === null || former.leader === leader ? undefined : this.records.get(former.leader);
		const transfer = record?.report.transfer ?? null;
		if (record !== undefined && (transfer === null || transfer.term !== former?.term || !PLANNED.has(transfer.reason))) {
			record.fail('unhealthy');
		}
		this.#leadership = { leader, term, since: this.now, policy: new TransferPolicy(), chosenAt: null };
		this.#endTransfer(leader);
		for (const { report } of this.records.values()) {
			this.#noteManualTransfer(report);
		}
	}

	transferStarted(transfer: StartedTransfer): void {
		this.#transfer = transfer;
		this.#isTransferPending = true;
	}

	/** Starts the hold again, because the operator has chosen the current leader. */
	hold(): void {
		if (this.#leadership?.leader === this.#self) {
			this.#leadership.chosenAt = this.now;
		}
	}

	/** Ends a report interval of the given length. A member whose last report is older than `staleMilliseconds` counts as down. */
	endInterval(raft: RaftView, { milliseconds, staleMilliseconds }: { readonly milliseconds: number; readonly staleMilliseconds: number }): void {
		const members = new Set(membersOf(raft.membership));
		const otherFsyncs: number[] = [];
		for (const [slot, record] of this.records) {
			record.expire(this.now - staleMilliseconds);
			if (!members.has(slot)) {
				this.records.delete(slot);
			} else if (record.condition !== 'unreachable' && record.report.fsyncMilliseconds > 0 && raft.membership.voters.includes(slot)) {
				otherFsyncs.push(record.report.fsyncMilliseconds);
			}
		}
		this.measurements.endInterval(milliseconds, otherFsyncs);
		this.#commits = [...this.#commits, raft.commit].slice(-3);
	}

	/** Called on the leader after each interval. Returns the transfer to start now, or null. */
	plan(raft: RaftView): Recommendation | null {
		const leadership = this.#leadership;
		if (leadership === null || raft.isTransferring) {
			return null;
		}
		// A transfer that is still pending has timed out.
		this.#endTransfer(this.#self);
		const reports = this.reports(raft);
		const recommendation = this.recommendation(this.#self, reports, raft.membership);
		const followsLatency = this.#settings.isAutomatic && !isIdle(reports);
		const tenure = { milliseconds: this.now - leadership.since, holdMilliseconds: this.#holdMilliseconds, followsLatency };
		return leadership.policy.isDue(recommendation, tenure) ? recommendation : null;
	}

	ownReport({ membership, applied }: RaftView): PlacementReport {
		const { fsyncMilliseconds, writesPerSecond } = this.measurements;
		const { priority, isAutomatic } = this.#settings;
		// An RTT that outlived its link would let a partly isolated member appear to reach a quorum.
		const reachable = membersOf(membership).filter((slot) => this.records.get(slot)?.condition !== 'unreachable');
		const rtts = this.measurements.rttsTo(new Set(reachable));
		const [boot, isHealthy, holdMilliseconds, transfer] = [this.#boot, this.#isHealthy, this.#holdMilliseconds, this.#transfer];
		return { boot, priority, isHealthy, isAutomatic, applied, fsyncMilliseconds, writesPerSecond, holdMilliseconds, transfer, rtts };
	}

	/** Returns the latest reports of all reachable members, including this one. */
	reports(raft: RaftView): Reports {
		const reachable = [...this.records].filter(([, { condition }]) => condition !== 'unreachable');
		return new Map([[this.#self, this.ownReport(raft)], ...reachable.map(([slot, { report }]) => [slot, report] as const)]);
	}

	/** Returns the order in which the members should succeed a leader. A member that has never reported is left out. */
	priorities(): ReadonlyMap<Slot, number> {
		const others = [...this.records].map(
			([slot, { condition, report }]) => [slot, condition === 'ready' ? report.priority : UNFIT_PRIORITY] as const,
		);
		return new Map([[this.#self, this.#isHealthy ? this.#settings.priority : UNFIT_PRIORITY], ...others]);
	}

	/** Returns the member that `leader` should hand over to, or null. There is none during a joint configuration. */
	recommendation(leader: Slot, reports: Reports, membership: Membership): Recommendation | null {
		const contenderAt = (slot: Slot): Contender => {
			return { slot, priority: reports.get(slot)?.priority ?? DEFAULT_PRIORITY, latency: predictLatency(slot, reports, membership) };
		};
		const own = reports.get(leader);
		if (own === undefined || membership.votersOutgoing.length > 0) {
			return null;
		}
		const isDiskSlow = leader === this.#self ? this.measurements.isDiskSlow : !own.isHealthy;
		const isUrgent = isDiskSlow || own.priority === 0;
		const isEligible = (slot: Slot): boolean =>
			slot === this.#self ? this.#isHealthy : this.records.get(slot)?.probationAt(this.now, isUrgent) === 0;
		const others = membership.voters.filter((slot) => slot !== leader && isEligible(slot)).map(contenderAt);
		// A member that cannot reach a quorum would only interrupt the writes.
		return recommend(
			contenderAt(leader),
			isDiskSlow,
			others.filter(({ latency }) => Number.isFinite(latency)),
		);
	}

	get #isHealthy(): boolean {
		return this.isAvailable && !this.measurements.isDiskSlow;
	}

	get #holdMilliseconds(): number {
		const chosenAt = this.#leadership?.chosenAt ?? null;
		return chosenAt === null ? 0 : Math.max(0, chosenAt + this.#settings.holdMilliseconds - this.now);
	}

	/** A failed transfer blocks writes for at least an election timeout, so its target goes on probation unless it is now the leader. */
	#endTransfer(leader: Slot): void {
		if (this.#isTransferPending && this.#transfer !== null && this.#transfer.to !== leader) {
			this.records.get(this.#transfer.to)?.fail('unhealthy');
		}
		this.#isTransferPending = false;
	}

	/** The former leader's report may arrive before or after this member wins the election. */
	#noteManualTransfer({ transfer }: PlacementReport): void {
		const leadership = this.#leadership;
		if (leadership?.leader === this.#self && transfer?.reason === 'manual' && transfer.to === this.#self && transfer.term + 1 === leadership.term) {
			leadership.chosenAt ??= leadership.since;
		}
	}
}
