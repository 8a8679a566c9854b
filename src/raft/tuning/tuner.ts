/**
 * Computes the election timeout that a leader proposes, from the measured RTTs, gaps between messages and fsync latencies. All times are in ticks.
 * probes.ts takes the measurements. The raft actor turns a proposal into a command that all members apply.
 *
 * The configured timeout is the upper bound, so nothing that the leader measures makes a failover slower than without tuning. The calculation uses
 * the slowest voter rather than the average, because an election may need that voter.
 *
 * The timeout is raised immediately, but lowered only after a calm period (one in which no increase was needed). A decrease at most halves the
 * timeout and stays 25% above the required value. To prevent oscillation, each increase doubles the next calm period, and each decrease halves it.
 */
import type { Slot } from '../../base/brand.ts';
import { ELECTION_MARGIN, FSYNCS_PER_ELECTION, GAPS_PER_ELECTION, RTTS_PER_ELECTION } from '../../base/election-factors.ts';
import { quantile } from '../../base/quantile.ts';
import type { TimingReply } from '../message.ts';
import type { LeaderState } from '../role-state.ts';
import { RecentPeak } from './recent-peak.ts';
import { LeaderStalls } from './stalls.ts';
import { type TuningBounds, withinBounds } from './timing.ts';

/** The number of recent RTTs that count. They span two seconds, so the probes that one stall or one retransmission delays are a minority. */
const RTT_SAMPLES = 21;

class VoterTimes {
	/** The median RTT in the leader's ticks. It is measured between the raft actors, so it includes queueing at both ends. */
	readonly rtt = new RecentPeak();
	/** The initial zeros keep the first few probes from counting on their own. */
	#rttSamples: readonly number[] = new Array(RTT_SAMPLES).fill(0);
	/** The longest gap between messages seen by the leader or the voter, in ticks. Lost and delayed messages increase it. */
	readonly gap = new RecentPeak();
	/** The voter's longest fsync latency. */
	readonly fsync = new RecentPeak();
	/** Ticks since the voter last responded, as counted by the leader. */
	silence = 0;
	/** The tick at which the voter was last considered down, or null if it never was. */
	downAt: number | null = null;
	reportedAt = 0;
	/** The election timeout in effect on the voter, or 0 if it does not use automatic tuning. */
	electionTicks = 0;

	recordRtt(ticks: number, now: number): void {
		this.#rttSamples = [...this.#rttSamples.slice(1), ticks];
		const sorted = this.#rttSamples.toSorted((a, b) => a - b);
		this.rtt.record(quantile(sorted, 0.5), now);
	}

	/** True if the voter was recently down. Its samples are ignored during this time, because the outage and the restart distort them. */
	isSettling(stamp: number): boolean {
		return this.downAt !== null && stamp < this.downAt + SETTLE_TICKS;
	}
}

export type TimingReport = Omit<TimingReply, 'kind'>;

/** The timeout is lowered only if the new value is at most this fraction of the current one. */
const LOWER_SHARE = 0.8;
const CALM_TICKS_MIN = 1_000;
const CALM_TICKS_MAX = 60_000;
const LOWER_FACTOR_MAX = 2;
/** Increases that follow each other within this time count as one, because a pending fsync raises the timeout in many small steps. */
const BURST_TICKS = 100;
/** A voter's report expires after this long. A decrease needs fresh reports from all voters. Unapplied proposals also expire after this long. */
const FRESH_TICKS = 100;
/** How long a voter's samples are ignored after it was down. The peaks that it reports can include startup delays for this long. */
const SETTLE_TICKS = 1_000;

export class Tuner {
	readonly #bounds: TuningBounds;
	readonly #configuredTicks: number;
	readonly #voters = new Map<Slot, VoterTimes>();
	readonly #ownFsync = new RecentPeak();
	readonly #ownGap = new RecentPeak();
	#calmSince = 0;
	#calmTicks = CALM_TICKS_MIN;
	#raisedAt = Number.NEGATIVE_INFINITY;
	/** The highest required timeout since the calm period began. */
	#peak = 0;
	#proposal: { readonly electionTicks: number; readonly at: number } | null = null;

	constructor(bounds: TuningBounds, configuredTicks: number) {
		this.#bounds = bounds;
		this.#configuredTicks = configuredTicks;
	}

	onReport(from: Slot, report: TimingReport, now: number): void {
		const times = this.#timesOf(from);
		// If retransmissions take longer than the timeout, a voter is always settling. Its gaps must still lengthen the timeout.
		times.gap.record(report.silence, now);
		if (!times.isSettling(report.stamp)) {
			times.recordRtt(Math.max(0, now - report.stamp) + 1, now);
			times.fsync.record(report.fsync, now);
		}
		times.reportedAt = now;
		times.electionTicks = report.electionTicks;
	}

	/** Called each tick with the time since the voter last responded. `ticks` is null if the voter is down: an outage is not a latency sample. */
	recordSilence(from: Slot, ticks: number | null, now: number): void {
		const times = this.#timesOf(from);
		if (ticks !== null && ticks < times.silence && !times.isSettling(now)) {
			// Record a gap only once it has ended, which shows that the voter was slow and not down.
			times.gap.record(times.silence, now);
		}
		times.silence = ticks ?? 0;
		times.downAt = ticks === null ? now : times.downAt;
	}

	recordOwnFsync(ticks: number, now: number): void {
		this.#ownFsync.record(ticks, now);
	}

	/** Records a gap that this member saw before it became leader. */
	recordOwnGap(ticks: number, now: number): void {
		this.#ownGap.record(ticks, now);
	}

	/** Returns the shortest timeout that any voter may be using, including a pending proposal. It determines the heartbeat rate. */
	shortestInEffect(own: number, now: number): number {
		let least = Math.min(own, this.#proposal?.electionTicks ?? own);
		for (const { reportedAt, electionTicks } of this.#voters.values()) {
			if (electionTicks > 0 && now - reportedAt < FRESH_TICKS) {
				least = Math.min(least, electionTicks);
			}
		}
		return least;
	}

	/** Returns a new timeout to propose, or null to keep the current one. `replicated` is the store's value, or null if it has none yet. */
	propose(voters: readonly Slot[], times: { readonly current: number; readonly replicated: number | null; readonly now: number }): number | null {
		const { current, replicated, now } = times;
		if (this.#proposal !== null) {
			if (this.#proposal.electionTicks !== replicated && now - this.#proposal.at < FRESH_TICKS) {
				return null;
			}
			this.#proposal = null;
		}
		const required = this.requiredTicks(voters, now);
		this.#peak = Math.max(this.#peak, required);
		const enough = withinBounds(this.#peak * ELECTION_MARGIN, this.#bounds);
		if (withinBounds(required, this.#bounds) > current) {
			return this.#raise(enough, now);
		}
		if ((replicated ?? this.#configuredTicks) < current) {
			// This leader was elected with a longer timeout than the replicated one, after failed campaigns or a restart.
			return this.#proposeTimeout(current, now);
		}
		if (!voters.every((voter) => this.#isMeasured(voter, now))) {
			this.#beginCalm(now);
			return null;
		}
		return now - this.#calmSince < this.#calmTicks ? null : this.#lower({ current, enough }, now);
	}

	/** Returns the shortest timeout that the recent measurements allow, ignoring the bounds. */
	requiredTicks(voters: readonly Slot[], now: number): number {
		let required = Math.max(FSYNCS_PER_ELECTION * this.#ownFsync.at(now), GAPS_PER_ELECTION * this.#ownGap.at(now));
		for (const voter of voters) {
			const times = this.#timesOf(voter);
			const forGaps = GAPS_PER_ELECTION * times.gap.at(now);
			const forVote = RTTS_PER_ELECTION * times.rtt.at(now) + FSYNCS_PER_ELECTION * times.fsync.at(now);
			const isFixed = times.electionTicks === 0 && times.reportedAt > 0;
			required = Math.max(required, forGaps, forVote, isFixed ? this.#configuredTicks : 0);
		}
		return required;
	}

	#raise(electionTicks: number, now: number): number {
		if (now - this.#raisedAt >= BURST_TICKS) {
			this.#calmTicks = Math.min(CALM_TICKS_MAX, 2 * this.#calmTicks);
		}
		this.#raisedAt = now;
		return this.#proposeTimeout(electionTicks, now);
	}

	#lower({ current, enough }: { readonly current: number; readonly enough: number }, now: number): number | null {
		if (enough > current * LOWER_SHARE) {
			this.#beginCalm(now);
			return null;
		}
		this.#calmTicks = Math.max(CALM_TICKS_MIN, this.#calmTicks / 2);
		return this.#proposeTimeout(Math.max(enough, current / LOWER_FACTOR_MAX), now);
	}

	#proposeTimeout(electionTicks: number, now: number): number {
		this.#beginCalm(now);
		this.#proposal = { electionTicks: withinBounds(electionTicks, this.#bounds), at: now };
		return this.#proposal.electionTicks;
	}

	#beginCalm(now: number): void {
		this.#calmSince = now;
		this.#peak = 0;
	}

	#isMeasured(voter: Slot, now: number): boolean {
		const times = this.#timesOf(voter);
		return times.reportedAt > 0 && now - times.reportedAt < FRESH_TICKS && !times.isSettling(now);
	}

	#timesOf(voter: Slot): VoterTimes {
		return this.#voters.getOrInsertComputed(voter, () => new VoterTimes());
	}
}

/** A member's automatic tuning state, kept in every role as part of the Replica. probes.ts operates on it. */
export class TuningState {
	/** Ticks since this process started. */
	now = 0;
	/** The election timeout in the store, in ticks, or null if the configured timeout applies. */
	replicated: number | null = null;
	/** True once the leader that this member follows has sent a probe, which shows that it uses automatic tuning. */
	isProbed = false;
	/** The campaigns that have timed out since this member last had a leader. */
	failedCampaigns = 0;
	/** The last term in which this member followed a leader, and the tick at which it began to. */
	following = { term: 0, since: 0 };
	readonly silence = new RecentPeak();
	readonly fsync = new RecentPeak();
	readonly stalls: LeaderStalls;
	/** The timeout that the leader wants to propose. Cleared when the raft actor picks it up. */
	proposal: number | null = null;
	leadership: { readonly state: LeaderState; readonly tuner: Tuner } | null = null;

	constructor(bounds: TuningBounds, electionTicks: number) {
		this.stalls = new LeaderStalls(bounds, electionTicks);
	}
}
