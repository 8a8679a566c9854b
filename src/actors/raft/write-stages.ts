/**
 * Measures write latency by stage. Timestamps are taken per log batch, so there is no overhead per write. The stages are `flush` (append to local
 * fsync), `quorum` (fsync to Raft commit) and `apply` (commit to applied). Also measures how long each follower takes to acknowledge a batch.
 * If a quorum commits a batch before the local fsync, the write does not wait for that fsync: `flush` is 0, and `quorum` starts at the append.
 * API workers query these timestamps and add the stages before the append and after the apply (actors/api/stages.ts). Followers record timestamps for
 * the writes that they forward, but do not update the histograms.
 */
import type { Slot } from '../../base/brand.ts';
import { BUCKETS, Histogram } from '../../base/histogram.ts';
import { histogram, type Metric } from '../../base/metric.ts';
import type { Clock } from '../../protocol/interfaces/clock.ts';

/** Ring buffer size, a power of two. If a follower lags by more batches than this, its oldest acknowledgments are not measured. */
const BATCHES_MAX = 4_096;
const MASK = BATCHES_MAX - 1;
const NOT_YET = -1;
const newHistogram = (): Histogram => new Histogram(BUCKETS.from100usTo52s);

export class WriteStages {
	readonly #clock: Clock;
	/** The last log index of each batch. These five parallel arrays form a ring buffer, which is reset when the leader changes. */
	readonly #last = new Float64Array(BATCHES_MAX);
	readonly #appendedAt = new Float64Array(BATCHES_MAX);
	readonly #persistedAt = new Float64Array(BATCHES_MAX);
	readonly #committedAt = new Float64Array(BATCHES_MAX);
	readonly #appliedAt = new Float64Array(BATCHES_MAX);
	/** Sequence numbers of the oldest retained batch and of the next batch. */
	#first = 0;
	#end = 0;
	#isLeader = false;
	/** For each follower, the sequence number of the next batch that it should acknowledge. */
	readonly #next = new Map<Slot, number>();
	readonly #acknowledged = new Map<Slot, Histogram>();
	readonly #fsync = newHistogram();
	readonly #quorum = newHistogram();
	readonly #apply = newHistogram();

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	/** Records that a batch ending at `last` was sent to the log. A leader sends it to the followers in the same iteration. */
	appended(last: number): void {
		const at = this.#end & MASK;
		this.#last[at] = last;
		this.#appendedAt[at] = this.#clock();
		this.#persistedAt[at] = NOT_YET;
		this.#committedAt[at] = NOT_YET;
		this.#appliedAt[at] = NOT_YET;
		this.#end += 1;
		this.#first = Math.max(this.#first, this.#end - BATCHES_MAX);
	}

	persisted(last: number, at: number = this.#clock()): void {
		this.#reached({ last, now: at }, this.#persistedAt, this.#fsync, this.#appendedAt);
	}

	/** Records that the entries up to `last` are committed and were sent to the store. */
	committed(last: number): void {
		this.#reached({ last, now: this.#clock() }, this.#committedAt, this.#quorum, this.#persistedAt);
	}

	applied(last: number, at: number = this.#clock()): void {
		this.#reached({ last, now: at }, this.#appliedAt, this.#apply, this.#committedAt);
	}

	/** Records that a follower has fsynced the entries up to `match`. */
	acknowledged(by: Slot, match: number): void {
		let next = Math.max(this.#next.get(by) ?? 0, this.#first);
		const now = this.#clock();
		for (; next < this.#end && (this.#last[next & MASK] as number) <= match; next++) {
			this.#acknowledged.getOrInsertComputed(by, newHistogram).observe(now - (this.#appendedAt[next & MASK] as number));
		}
		this.#next.set(by, next);
	}

	/** Returns the append, persist, commit and apply times of the batch that contains `index` (-1 if pending), or [] for an unknown batch. */
	timestampsOf(index: number): readonly number[] {
		const number = this.#firstBatchAfter(index - 1);
		if (number === this.#end) {
			return [];
		}
		const at = number & MASK;
		return [this.#appendedAt, this.#persistedAt, this.#committedAt, this.#appliedAt].map((timestamps) => timestamps[at] as number);
	}

	/** Called when the leader or the term changes. */
	leaderChanged(isLeader: boolean): void {
		this.#isLeader = isLeader;
		this.#first = 0;
		this.#end = 0;
		this.#next.clear();
	}

	metrics(): readonly Metric[] {
		const stages = [
			[{ stage: 'flush' }, this.#fsync],
			[{ stage: 'quorum' }, this.#quorum],
			[{ stage: 'apply' }, this.#apply],
		] as const;
		const followers = [...this.#acknowledged].map(([slot, each]) => [{ slot: String(slot) }, each] as const);
		return [
			histogram(
				'quorate_write_stage_seconds',
				'Duration of each stage of a write batch on this leader: local fsync (flush; 0 if a quorum was faster), quorum and apply.',
				stages,
			),
			histogram('quorate_append_acknowledged_seconds', 'Time from sending a batch of entries until a follower confirms its fsync.', followers),
		];
	}

	/** Timestamps the batches up to `last` that have not yet reached this stage, working backward from the newest. */
	#reached({ last, now }: { last: number; now: number }, timestamps: Float64Array, stage: Histogram, before: Float64Array): void {
		for (let number = this.#firstBatchAfter(last) - 1; number >= this.#first; number--) {
			const at = number & MASK;
			if (timestamps[at] !== NOT_YET) {
				break;
			}
			timestamps[at] = now;
			// If a quorum fsynced the batch before this member did, the quorum stage is measured from the append, and the fsync delayed nothing.
			const isBypassed = stage === this.#fsync && this.#committedAt[at] !== NOT_YET;
			const began = before[at] === NOT_YET ? (this.#appendedAt[at] as number) : (before[at] as number);
			if (this.#isLeader) {
				stage.observe(isBypassed ? 0 : Math.max(0, now - began));
			}
		}
	}

	/** Returns the sequence number of the first batch that ends after index `last`. */
	#firstBatchAfter(last: number): number {
		let lo = this.#first;
		let hi = this.#end;
		while (lo < hi) {
			const middle = (lo + hi) >>> 1;
			if ((this.#last[middle & MASK] as number) <= last) {
				lo = middle + 1;
			} else {
				hi = middle;
			}
		}
		return lo;
	}
}
