/**
 * Remembers that a leader went silent and then turned out to be alive. Such stalls recur, but often minutes apart, when the tuner's measurements of
 * the last seconds have long been forgotten. Without this memory, every stall would cause an election.
 *
 * A stall ends with the next message from that member, even if it has been replaced by then. Only its successor is sure to receive one at once, so
 * the other members stop waiting when they follow the successor. All times are in ticks.
 */
import { NO_MEMBER, type Slot } from '../../base/brand.ts';
import { ELECTION_MARGIN, GAPS_PER_ELECTION } from '../../base/election-factors.ts';
import { RecentPeak } from './recent-peak.ts';
import type { TuningBounds } from './timing.ts';

/** 15 minutes, which is the window in which etcd's usual alert counts the leader changes. */
const REMEMBERED_TICKS = 90_000;
/** A member that has just started is slow to read its messages, which says nothing about the leader. */
const STARTUP_TICKS = 1_000;

/** Returns the gap for which the tuner proposes the configured timeout. A remembered stall never makes a failover slower than without tuning. */
export function stallGapMax(configuredTicks: number): number {
	return Math.floor(configuredTicks / (GAPS_PER_ELECTION * ELECTION_MARGIN));
}

export class LeaderStalls {
	readonly #bounds: TuningBounds;
	readonly #configuredTicks: number;
	readonly #longest = new RecentPeak(REMEMBERED_TICKS);
	#now = 0;
	/** The current or former leader whose next message is awaited, and the time of its last one. */
	#awaited: Slot = NO_MEMBER;
	#contactAt = 0;

	constructor(bounds: TuningBounds, configuredTicks: number) {
		this.#bounds = bounds;
		this.#configuredTicks = configuredTicks;
	}

	/** The gap between a leader's messages that the election timeout should allow for, or 0. */
	get gapToAllow(): number {
		return Math.min(this.#longest.at(this.#now), stallGapMax(this.#configuredTicks));
	}

	tick(): void {
		this.#now++;
	}

	/** Called for each heartbeat and append from the current leader. */
	follow(leader: Slot): void {
		this.#awaited = leader;
		this.#contactAt = this.#now;
	}

	/** Called for each message, whatever its term. */
	onMessage(from: Slot, leader: Slot): void {
		if (from !== this.#awaited) {
			return;
		}
		const gap = this.#now - this.#contactAt;
		// A shorter gap cannot cause an election. A longer one is an outage: the configured timeout would have replaced the leader too.
		if (gap >= this.#bounds.electionTicksMin && gap < 2 * this.#configuredTicks && this.#contactAt >= STARTUP_TICKS) {
			this.#longest.record(gap, this.#now);
		}
		this.follow(from === leader ? from : NO_MEMBER);
	}

	/** A leader whose connection was closed has crashed or restarted. No timeout would have kept it. */
	onLinkDown(member: Slot): void {
		if (member === this.#awaited) {
			this.#awaited = NO_MEMBER;
		}
	}
}
