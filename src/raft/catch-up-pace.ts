/**
 * Paces the entries that a learner missed while it received a snapshot. Sent at once, they would saturate the threads and the disk that also commit
 * new writes. The learner's permitted lag instead shrinks linearly to zero, so the pacing ends on time at any write rate.
 */
import type { Index } from '../base/brand.ts';
import type { RaftConfig } from './config.ts';

/** The backlog is spread over this fraction of the time in which it was written. */
const DURATION_SHARE = 1 / 4;
/** The lowest rate, in full appends, so that a slow transfer with few writes is not followed by a long wait. */
const APPENDS_PER_ELECTION_TIMEOUT_MIN = 2;
/** Entries are released in batches, because each append costs a log read and an fsync. */
const BATCH_ENTRIES = 64;

export interface Backlog {
	readonly entries: number;
	readonly bytes: number;
	/** The leader's ticks since it requested the snapshot. */
	readonly ticks: number;
}

export class CatchUpPace {
	readonly #endsAt: number;
	readonly #entriesPerTick: number;

	constructor(backlog: Backlog, config: RaftConfig, now: number) {
		const ticksMax = (config.electionTicks * backlog.bytes) / (APPENDS_PER_ELECTION_TIMEOUT_MIN * config.appendBytesMax);
		const ticks = Math.max(1, Math.min(backlog.ticks * DURATION_SHARE, ticksMax));
		this.#endsAt = now + ticks;
		this.#entriesPerTick = backlog.entries / ticks;
	}

	isActive(now: number): boolean {
		return now < this.#endsAt;
	}

	/** Returns the last index that may be sent at the tick `now`, if the leader's log ends at `last`. */
	limit(last: Index, now: number): Index {
		if (!this.isActive(now)) {
			return last;
		}
		const due = last - (this.#endsAt - now) * this.#entriesPerTick;
		return (Math.floor(due / BATCH_ENTRIES) * BATCH_ENTRIES) as Index;
	}
}
