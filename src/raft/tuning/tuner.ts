/**
 * Computes the election timeout that a leader proposes, from the measured RTTs, gaps between messages and fsync latencies. All times are in ticks.
 * probes.ts takes the measurements. The raft actor turns a proposal into a command that all members apply.
 *
 * The timeout is raised immediately, but lowered only after a calm period (one in which no increase was needed). A decrease at most halves the
 * timeout and stays 25% above the required value. To prevent oscillation, each increase doubles the next calm period, and each decrease halves it.
 * The calculation uses the slowest voter rather than the average, because an election may need that voter.
 */
import type { Slot } from '../../base/brand.ts';
import { ELECTION_MARGIN, FSYNCS_PER_ELECTION, GAPS_PER_ELECTION, RTTS_PER_ELECTION } from '../../base/election-factors.ts';
import { getOrInsert } from '../../base/get-or-insert.ts';
import type { TimingReply } from '../message.ts';
import type { LeaderState } from '../role-state.ts';
import { RecentPeak } from './recent-peak.ts';
import { LeaderStalls, stallGapMax } from './stalls.ts';
import { type TuningBounds, withinBounds } from './timing.ts';

/** The median of this many RTTs counts. They span two seconds, so the probes that one stall or one retransmission delays are a minority. */
const RTT_SAMPLES = 21;

class VoterTimes {
	/** The median RTT in the leader's ticks. It is measured between the raft actors, so it includes queueing at both ends. */
	readonly rtt = new RecentPeak();
	#rttSamples: readonly number[] = [];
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
		this.#rttSamples = [...this.#rttSamples, ticks].slice(-RTT_SAMPLES);
		const sorted = [...this.#rttSamples].sort((a, b) => a - b);
		this.rtt.record(sorted[Math.floor((sorted.length - 1) / 2)] ?? ticks, now);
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
/** Limits on a single change, so that members still using the old timeout receive heartbeats in time (ten are sent per timeout). */
const RAISE_FACTOR_MAX = 4;
const LOWER_FACTOR_MAX = 2;
/** A voter's report expires after this long. A decrease needs fresh reports from all voters. Unapplied proposals also expire after this long. */
const FRESH_TICKS = 100;
/** How long a voter's samples are ignored after it was down. The peaks that it reports can include startup delays for this long. */
const SETTLE_TICKS = 1_000;

export class Tuner {
	readonly #bounds: TuningBounds;
	/** The configured timeout. It is the lower limit for proposals if any voter has automatic tuning off. */
	readonly #default: number;
	readonly #voters = new Map<Slot, VoterTimes>();
	readonly #ownFsync = new RecentPeak();
	readonly #ownGap = new RecentPeak();
	#calmSince = 0;
	#calmTicks = CALM_TICKS_MIN;
	/** The highest required timeout since the calm period began. */
	#peak = 0;
	#proposal: { readonly electionTicks: number; readonly at: number } | null = null;

	constructor(bounds: TuningBounds, electionTicks: number) {
		this.#bounds = bounds;
		this.#default = electionTicks;
	}

	onReport(from: Slot, report: TimingReport, now: number): void {
		const times = this.#timesOf(from);
		if (times.isSettling(report.stamp)) {
			// If retransmissions take longer than the timeout, a voter is always settling. Its gaps must still lengthen the timeout.
			times.gap.record(Math.min(report.silence, stallGapMax(this.#default)), now);
		} else {
			times.recordRtt(Math.max(0, now - report.stamp) + 1, now);
			times.gap.record(report.silence, now);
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
		if (withinBounds(required, this.#bounds) > current) {
			this.#calmTicks = Math.min(CALM_TICKS_MAX, 2 * this.#calmTicks);
			return this.#proposeTimeout(Math.min(required * ELECTION_MARGIN, current * RAISE_FACTOR_MAX), current, now);
		}
		if ((replicated ?? this.#default) < current) {
			// This leader needed a longer timeout than the replicated one to get elected, so it proposes that timeout.
			return this.#proposeTimeout(current, 0, now);
		}
		if (!voters.every((voter) => this.#isFresh(voter, now))) {
			this.#beginCalm(now);
			return null;
		}
		return now - this.#calmSince < this.#calmTicks ? null : this.#lower(current, now);
	}

	/** Returns the shortest timeout that the recent measurements allow, ignoring the bounds. */
	requiredTicks(voters: readonly Slot[], now: number): number {
		let required = Math.max(FSYNCS_PER_ELECTION * this.#ownFsync.at(now), GAPS_PER_ELECTION * this.#ownGap.at(now));
		for (const voter of voters) {
			const times = this.#voters.get(voter);
			if (times !== undefined) {
				const gap = times.gap.at(now);
				const forGaps = Math.max(gap, GAPS_PER_ELECTION * Math.min(gap, stallGapMax(this.#default)));
				const forVote = RTTS_PER_ELECTION * times.rtt.at(now) + FSYNCS_PER_ELECTION * times.fsync.at(now);
				const isFixed = times.electionTicks === 0 && times.reportedAt > 0;
				required = Math.max(required, forGaps, forVote, isFixed ? this.#default : 0);
			}
		}
		return required;
	}

	#lower(current: number, now: number): number | null {
		const enough = withinBounds(this.#peak * ELECTION_MARGIN, this.#bounds);
		this.#beginCalm(now);
		if (enough > current * LOWER_SHARE) {
			return null;
		}
		this.#calmTicks = Math.max(CALM_TICKS_MIN, this.#calmTicks / 2);
		return this.#proposeTimeout(Math.max(enough, current / LOWER_FACTOR_MAX), current, now);
	}

	#proposeTimeout(electionTicks: number, current: number, now: number): number | null {
		const wanted = withinBounds(electionTicks, this.#bounds);
		this.#beginCalm(now);
		if (wanted === current) {
			return null;
		}
		this.#proposal = { electionTicks: wanted, at: now };
		return wanted;
	}

	#beginCalm(now: number): void {
		this.#calmSince = now;
		this.#peak = 0;
	}

	#isFresh(voter: Slot, now: number): boolean {
		const times = this.#voters.get(voter);
		return times !== undefined && times.reportedAt > 0 && now - times.reportedAt < FRESH_TICKS;
	}

	#timesOf(voter: Slot): VoterTimes {
		return getOrInsert(this.#voters, voter, () => new VoterTimes());
	}
}

/** A member's automatic tuning state, kept in every role as part of the Replica. probes.ts operates on it. */
export class TuningState {
	/** Ticks since this process started. */
	now = 0;
	/** The election timeout in the store, in ticks, or null if the configured timeout applies. */
	replicated: number | null = null;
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
