/**
 * Remembers that this member replaced a leader that then turned out to be alive. Such stalls recur, but often minutes apart, when the tuner's
 * measurements of the last seconds have long been forgotten. Without this memory, every stall would cause an election.
 *
 * A gap that caused no election is not remembered: one delayed packet should not slow down the failover for many minutes. All times are in ticks.
 */
import { NO_MEMBER, type Slot } from '../../base/brand.ts';
import { RecentPeak } from './recent-peak.ts';
import type { TuningBounds } from './timing.ts';

/** 15 minutes, which is the window in which etcd's usual alert counts the leader changes. */
const REMEMBERED_TICKS = 90_000;
/** A member that has just started is slow to read its messages, which says nothing about the leader. */
const STARTUP_TICKS = 1_000;

export class LeaderStalls {
	readonly #bounds: TuningBounds;
	readonly #configuredTicks: number;
	readonly #longest = new RecentPeak(REMEMBERED_TICKS);
	#now = 0;
	/** The leader that this member followed last, until it has responded to this member as leader, and the time of its last heartbeat or append. */
	#awaited: Slot = NO_MEMBER;
	#contactAt = 0;

	constructor(bounds: TuningBounds, configuredTicks: number) {
		this.#bounds = bounds;
		this.#configuredTicks = configuredTicks;
	}

	/** The gap between a leader's messages that the election timeout should allow for, or 0. */
	get gapToAllow(): number {
		return this.#longest.at(this.#now);
	}

	tick(): void {
		this.#now++;
	}

	/** Called for each heartbeat and append from the current leader. */
	follow(leader: Slot): void {
		this.#awaited = leader;
		this.#contactAt = this.#now;
	}

	/** Called for each message, whatever its term. A replaced leader responds to its successor as soon as it runs again. */
	onMessage(from: Slot, isLeader: boolean): void {
		if (!isLeader || from !== this.#awaited) {
			return;
		}
		const gap = this.#now - this.#contactAt;
		// A shorter gap was a transfer. A longer one is an outage: the configured timeout would have replaced the leader too.
		if (gap >= this.#bounds.electionTicksMin && gap < 2 * this.#configuredTicks && this.#contactAt >= STARTUP_TICKS) {
			this.#longest.record(gap, this.#now);
		}
		this.#awaited = NO_MEMBER;
	}

	/** A leader whose connection was closed has crashed or restarted. No timeout would have kept it. */
	onLinkDown(member: Slot): void {
		if (member === this.#awaited) {
			this.#awaited = NO_MEMBER;
		}
	}
}
