/** The totals of client writes, from which the dashboard draws the write latency of the last hour and day. */

/** The client writes that ended in some interval. */
export interface WriteTotals {
	/** The number of successful writes, and the sum of their durations. */
	readonly count: number;
	readonly sumMilliseconds: number;
	/** The duration of the slowest write, even if it failed. */
	readonly maximumMilliseconds: number;
	/** The writes that timed out, that the client gave up on, or that the member rejected although they were valid. */
	readonly failures: number;
}

/** From an API worker to the peer actor, at most once per second, and only after a write. */
export interface WritesMeasured extends WriteTotals {
	readonly kind: 'writes_measured';
}

/** The fields of WriteTotals in their order, which keeps the JSON of a day's history small. */
export type WriteStep = readonly [count: number, sumMilliseconds: number, maximumMilliseconds: number, failures: number];

/** One member's writes, oldest step first. A step without writes is null. */
export interface WriteSeries {
	readonly stepMilliseconds: number;
	/** Time since the newest step began. */
	readonly sinceNewest: number;
	readonly steps: readonly (WriteStep | null)[];
}

export interface WriteHistory {
	readonly hour: WriteSeries;
	readonly day: WriteSeries;
}

export const NO_WRITES: WriteTotals = { count: 0, sumMilliseconds: 0, maximumMilliseconds: 0, failures: 0 };

export function addWrites(a: WriteTotals, b: WriteTotals): WriteTotals {
	return {
		count: a.count + b.count,
		sumMilliseconds: a.sumMilliseconds + b.sumMilliseconds,
		maximumMilliseconds: Math.max(a.maximumMilliseconds, b.maximumMilliseconds),
		failures: a.failures + b.failures,
	};
}

export function totalsOf([count, sumMilliseconds, maximumMilliseconds, failures]: WriteStep): WriteTotals {
	return { count, sumMilliseconds, maximumMilliseconds, failures };
}
