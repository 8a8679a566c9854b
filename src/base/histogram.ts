/**
 * A Prometheus histogram, stored as an array of bucket counts. Recording an observation allocates nothing. When metrics are scraped,
 * metric-page.ts converts the histogram to named samples.
 */
import { assert } from './assert.ts';

export class Histogram {
	/** The inclusive upper bounds of the buckets, ascending. Values above the last bound go into an extra bucket. */
	readonly bounds: readonly number[];
	/** Has one more element than `bounds`. Not cumulative. */
	readonly counts: number[];
	sum = 0;

	constructor(bounds: readonly number[]) {
		assert(bounds.length > 0, 'histogram without buckets');
		assert(
			bounds.every((bound, i) => i === 0 || bound > (bounds[i - 1] as number)),
			() => `histogram bounds are not ascending: ${bounds.join(' ')}`,
		);
		this.bounds = bounds;
		this.counts = new Array<number>(bounds.length + 1).fill(0);
	}

	get count(): number {
		return this.counts.reduce((sum, count) => sum + count, 0);
	}

	/** Records `value` as `times` observations, for example one per request in a batch. */
	observe(value: number, times = 1): void {
		const { bounds, counts } = this;
		let lo = 0;
		let hi = bounds.length;
		while (lo < hi) {
			const middle = (lo + hi) >> 1;
			if (value <= (bounds[middle] as number)) {
				hi = middle;
			} else {
				lo = middle + 1;
			}
		}
		counts[lo] = (counts[lo] as number) + times;
		this.sum += value * times;
	}
}

/** Returns `steps` bounds: first, first * factor, and so on, like the ExponentialBuckets that etcd uses. */
export function exponentialBounds(first: number, factor: number, steps: number): readonly number[] {
	// Multiply step by step, as the Go client does. The bounds become `le` labels, so rounding errors must match etcd's exactly.
	const bounds: number[] = [];
	for (let bound = first; bounds.length < steps; bound *= factor) {
		bounds.push(bound);
	}
	return bounds;
}

/** Bucket bounds in seconds that several metrics share. */
export const BUCKETS = {
	from1msTo8s: exponentialBounds(0.001, 2, 14),
	from100usTo52s: exponentialBounds(0.0001, 2, 20),
	from100msTo51s: exponentialBounds(0.1, 2, 10),
	from100usTo3s: exponentialBounds(0.0001, 2, 16),
} as const;
