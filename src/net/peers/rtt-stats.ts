/** RTT statistics for one peer over the last minute and the last hour. The totals since startup are in meters.ts. */

import { MILLISECONDS_PER_SECOND } from '../../base/duration.ts';
import { gauge, type Metric } from '../../base/metric.ts';
import { quantile } from '../../base/quantile.ts';
import type { HourRttStats, LatencyStats, RecentRttStats } from '../../protocol/messages.ts';

/** Enough for one minute of samples. The RTT is probed once per second, and more often while a dashboard is open. */
const SAMPLES_MAX = 256;
const LATEST = 5;
const WINDOW_MILLISECONDS = 60_000;

interface RttSample {
	readonly at: number;
	readonly milliseconds: number;
}

/** A small ring buffer of samples. The statistics are computed on demand. */
export class RecentRtts {
	readonly #samples: RttSample[] = [];
	#next = 0;

	/** `at` is in milliseconds from performance.now(). */
	note(sample: RttSample): void {
		this.#samples[this.#next] = sample;
		this.#next = (this.#next + 1) % SAMPLES_MAX;
	}

	figures(now: number): RecentRttStats {
		const inOrder = [...this.#samples.slice(this.#next), ...this.#samples.slice(0, this.#next)];
		const recent = inOrder.filter(({ at }) => now - at <= WINDOW_MILLISECONDS).map(({ milliseconds }) => milliseconds);
		const steps = recent.slice(1).map((milliseconds, i) => Math.abs(milliseconds - (recent[i] as number)));
		const sorted = recent.toSorted((a, b) => a - b);
		return {
			count: recent.length,
			p50: quantile(sorted, 0.5),
			p99: quantile(sorted, 0.99),
			maximum: sorted.at(-1) ?? 0,
			latest: quantile(
				recent.slice(-LATEST).toSorted((a, b) => a - b),
				0.5,
			),
			jitter: steps.length === 0 ? 0 : steps.reduce((sum, step) => sum + step, 0) / steps.length,
		};
	}
}

/** Exports the RTT statistics that the dashboard shows for each member as a Prometheus gauge. */
export function recentRttMetrics(members: readonly Pick<LatencyStats, 'id' | 'recent'>[]): Metric {
	const values = members.flatMap(({ id, recent: { p50, p99, maximum } }) =>
		Object.entries({ '0.5': p50, '0.99': p99, '1': maximum }).map(([quantile, milliseconds]) => ({
			labels: { To: id, quantile },
			value: milliseconds / MILLISECONDS_PER_SECOND,
		})),
	);
	return gauge(
		'quorate_peer_recent_round_trip_seconds',
		'Round-trip time to each peer over the last minute, measured on the heartbeat connection.',
		values,
	);
}

const MINUTES = 60;
const MILLISECONDS_PER_MINUTE = 60_000;
/** Buckets start at 10 us and grow by 10 %. The last one starts at about a minute. */
const FIRST_MILLISECONDS = 0.01;
const GROWTH = 1.1;
const BUCKETS = 164;

interface Minute {
	readonly counts: Uint16Array;
	maximum: number;
	late: number;
	lost: number;
}

/** RTT statistics for the last hour, stored as one histogram per minute to save memory. Also counts late probes and lost connections. */
export class HourRtts {
	readonly #lateMilliseconds: number;
	/** Keyed by minutes since the clock's origin. */
	readonly #minutes = new Map<number, Minute>();
	/** The sum of the per-minute histograms, updated incrementally because dashboards read it every second. */
	readonly #counts = new Float64Array(BUCKETS);

	/** An RTT above `lateMilliseconds` counts as late. */
	constructor(lateMilliseconds: number) {
		this.#lateMilliseconds = lateMilliseconds;
	}

	/** `at` is in milliseconds from performance.now(). */
	note({ at, milliseconds }: RttSample): void {
		const minute = this.#minuteAt(at);
		const bucket = bucketOf(milliseconds);
		minute.counts[bucket] = (minute.counts[bucket] as number) + 1;
		this.#counts[bucket] = (this.#counts[bucket] as number) + 1;
		minute.maximum = Math.max(minute.maximum, milliseconds);
		minute.late += milliseconds > this.#lateMilliseconds ? 1 : 0;
	}

	noteLost(at: number): void {
		this.#minuteAt(at).lost += 1;
	}

	figures(now: number): HourRttStats {
		this.#dropThrough(Math.floor(now / MILLISECONDS_PER_MINUTE) - MINUTES);
		const minutes = [...this.#minutes.values()];
		const counts = this.#counts;
		const sum = (read: (minute: Minute) => number): number => minutes.reduce((total, minute) => total + read(minute), 0);
		const maximum = Math.max(0, ...minutes.map((minute) => minute.maximum));
		const quantile = (share: number): number => Math.min(maximum, quantileOf(counts, share));
		return {
			count: counts.reduce((total, count) => total + count, 0),
			p50: quantile(0.5),
			p99: quantile(0.99),
			maximum,
			late: sum(({ late }) => late),
			lost: sum(({ lost }) => lost),
		};
	}

	#minuteAt(at: number): Minute {
		const number = Math.floor(at / MILLISECONDS_PER_MINUTE);
		this.#dropThrough(number - MINUTES);
		return this.#minutes.getOrInsertComputed(number, () => ({ counts: new Uint16Array(BUCKETS), maximum: 0, late: 0, lost: 0 }));
	}

	/** Drops the minute `newest` and all earlier ones. */
	#dropThrough(newest: number): void {
		// The map is ordered by time, because the clock is monotonic.
		for (const [number, { counts }] of this.#minutes) {
			if (number > newest) {
				break;
			}
			this.#minutes.delete(number);
			for (let bucket = 0; bucket < BUCKETS; bucket++) {
				this.#counts[bucket] = (this.#counts[bucket] as number) - (counts[bucket] as number);
			}
		}
	}
}

function bucketOf(milliseconds: number): number {
	const bucket = milliseconds <= FIRST_MILLISECONDS ? 0 : Math.ceil(Math.log(milliseconds / FIRST_MILLISECONDS) / Math.log(GROWTH));
	return Math.min(BUCKETS - 1, bucket);
}

/** Returns the upper bound of the quantile's bucket, or 0 if there are no samples. */
function quantileOf(counts: Float64Array, share: number): number {
	const total = counts.reduce((sum, count) => sum + count, 0);
	let below = 0;
	for (const [i, count] of counts.entries()) {
		below += count;
		if (total > 0 && below >= total * share) {
			return FIRST_MILLISECONDS * GROWTH ** i;
		}
	}
	return 0;
}
