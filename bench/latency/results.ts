/** Derives the figures of a run at a fixed rate, and of a failover, from their timed requests. Pure. */
import { build, encodeIntoCompressedBase64 } from 'hdr-histogram-js';
import type { TimedRequest } from '../../test/support/loads/driver.ts';
import { grouped, type Measured, type Measurement } from '../harness/results.ts';
import { type Operation, pauses, type Span } from '../leadership/evaluate.ts';

export interface LatencyRun extends Measurement {
	/** The latencies of the successful requests in microseconds: HdrHistogram V2, compressed, in base64. */
	readonly histogram?: string;
	readonly slices?: readonly TimeSlice[];
}

/** A time bucket around a kill. Successful writes are counted at their response time, failed writes at their scheduled send time. */
export interface TimeSlice {
	/** Start of the bucket, in milliseconds since the kill. */
	readonly at: number;
	readonly answered: number;
	readonly failed: number;
}

/** A failover, which begins with the kill. Its load stopped at `end`. */
export interface Kill extends Span {
	readonly end: number;
}

const SLICE_MS = 20;
/** The time before a kill that its slices and errors include. */
const BEFORE_KILL_MS = 1_000;
/** A rate is sustained if this fraction of the requests succeeds within the limit. The total includes errors and requests without a response. */
const SUSTAINED_SHARE = 0.99;

export function isSustained(requests: readonly TimedRequest[], limitMs: number): boolean {
	return requests.filter(([, latency, isSuccess]) => isSuccess && latency <= limitMs * 1_000).length / requests.length >= SUSTAINED_SHARE;
}

/** Returns the percentiles of the successful requests, if there are any, and the encoded histogram. */
export function distributionOf(requests: readonly TimedRequest[]): Pick<LatencyRun, 'figures' | 'histogram'> {
	const histogram = build({ lowestDiscernibleValue: 1, highestTrackableValue: 2, autoResize: true, numberOfSignificantValueDigits: 3 });
	for (const [, latency] of requests.filter(([, , isSuccess]) => isSuccess)) {
		histogram.recordValue(latency);
	}
	const at = (percentile: number): number => histogram.getValueAtPercentile(percentile) / 1_000;
	const figures = histogram.totalCount === 0 ? {} : { p50: at(50), p99: at(99), p999: at(99.9), max: at(100) };
	return { figures, histogram: encodeIntoCompressedBase64(histogram) };
}

export function failoverOf(operations: readonly Operation[], kill: Kill): Measured & Pick<LatencyRun, 'slices'> {
	const puts = operations.filter(({ kind, sent }) => kind === 'put' && sent >= kill.lo - BEFORE_KILL_MS && sent < kill.end);
	const requests = puts.map(({ sent, done, error }): TimedRequest => [1_000 * sent, 1_000 * (done - sent), error === '']);
	const failed = puts.filter(({ error }) => error !== '');
	return {
		figures: { longestGap: pauses(puts, [kill])[0] ?? Number.NaN, firstWrite: firstWriteMs(requests, 1_000 * kill.lo) },
		errors: Object.fromEntries(grouped(failed, ({ error }) => error).map(([error, group]) => [error, group.length])),
		slices: sliced(requests, 1_000 * kill.lo),
	};
}

/** Returns the time from the kill to the first success of a write that was scheduled after it, or Infinity. `killedAt` is in Unix microseconds. */
export function firstWriteMs(requests: readonly TimedRequest[], killedAt: number): number {
	const after = requests.filter(([due, , isSuccess]) => isSuccess && due >= killedAt).map(([due, latency]) => due + latency);
	return (Math.min(...after) - killedAt) / 1_000;
}

export function sliced(requests: readonly TimedRequest[], killedAt: number): readonly TimeSlice[] {
	const slices = new Map<number, TimeSlice>();
	for (const [due, latency, isSuccess] of requests) {
		const at = Math.floor(((isSuccess ? due + latency : due) - killedAt) / 1_000 / SLICE_MS) * SLICE_MS;
		const { answered = 0, failed = 0 } = slices.get(at) ?? {};
		slices.set(at, { at, answered: answered + Number(isSuccess), failed: failed + Number(!isSuccess) });
	}
	return [...slices.values()].sort((a, b) => a.at - b.at);
}
