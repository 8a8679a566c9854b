/** The metrics that a thread reports when scraped, as plain objects. Names are etcd's, or start with quorate_. */

import { Histogram } from './histogram.ts';

export type Labels = Readonly<Record<string, string>>;

export interface Sample {
	readonly labels: Labels;
	/** For a histogram, the number of observations. */
	readonly value: number;
	readonly buckets?: Buckets;
}

/** A copy of a histogram. Only the page expands it to a line for each bucket, which keeps that work off the actors' threads. */
export interface Buckets {
	/** The `le` labels, separated by spaces. */
	readonly bounds: string;
	/** Not cumulative. */
	readonly counts: readonly number[];
	readonly sum: number;
}

export interface Metric {
	readonly name: string;
	readonly help: string;
	readonly type: 'counter' | 'gauge' | 'histogram';
	/** How samples with the same name and labels from several threads are merged. */
	readonly aggregator: 'sum' | 'max';
	readonly values: readonly Sample[];
	/** Additional samples whose value is zero, already formatted as text. Null if they are unchanged since this thread's last report. */
	readonly zeros?: string | null;
}

const NO_LABELS: Labels = {};
/** Go uses exponent notation from one million on. */
const GO_EXPONENT_MIN = 6;

/** A pair of duration histograms, one for successes and one for failures. */
export class OutcomeTimes {
	readonly succeeded: Histogram;
	readonly failed: Histogram;

	constructor(bounds: readonly number[]) {
		this.succeeded = new Histogram(bounds);
		this.failed = new Histogram(bounds);
	}

	observe(isSuccess: boolean, seconds: number): void {
		(isSuccess ? this.succeeded : this.failed).observe(seconds);
	}

	/** Returns the non-empty histograms, each with `labels` and etcd's `success` label. */
	labelled(labels: Labels): readonly (readonly [Labels, Histogram])[] {
		const rows = [
			[{ ...labels, success: 'true' }, this.succeeded],
			[{ ...labels, success: 'false' }, this.failed],
		] as const;
		return rows.filter(([, { count }]) => count > 0);
	}
}

export function counter(name: string, help: string, values: number | readonly Sample[]): Metric {
	return { name, help, type: 'counter', aggregator: 'sum', values: samplesOf(values) };
}

/** By default, values from several threads are summed. Use 'max' if all threads measure the same quantity. */
export function gauge(name: string, help: string, values: number | readonly Sample[], aggregator: Metric['aggregator'] = 'sum'): Metric {
	return { name, help, type: 'gauge', aggregator, values: samplesOf(values) };
}

export function histogram(name: string, help: string, values: Histogram | readonly (readonly [Labels, Histogram])[]): Metric {
	const all = 'bounds' in values ? [[NO_LABELS, values] as const] : values;
	return { name, help, type: 'histogram', aggregator: 'sum', values: all.map(([labels, each]) => sampleOf(labels, each)) };
}

/** Reported by two threads: the one that receives snapshots and the one that installs them. */
export function refusedSnapshots(count: number): Metric {
	const help =
		'Snapshots from the leader that this member rejected as unusable or too large for its disk. The member cannot catch up until it installs a snapshot.';
	return counter('quorate_snapshots_refused_total', help, count);
}

/** Caches the `le` labels, because formatting them is the most expensive part of reporting a histogram. */
const FORMATTED_BOUNDS = new WeakMap<readonly number[], string>();

/** Formats a number as Go does, because dashboards select a bucket by its exact `le` label. */
function goNumber(value: number): string {
	const [digits, exponent = ''] = value.toExponential().split('e');
	return Number(exponent) < GO_EXPONENT_MIN ? String(value) : `${digits}e+${exponent.slice(1).padStart(2, '0')}`;
}

function samplesOf(values: number | readonly Sample[]): readonly Sample[] {
	return typeof values === 'number' ? [{ labels: NO_LABELS, value: values }] : values;
}

function sampleOf(labels: Labels, { bounds, counts, sum, count }: Histogram): Sample {
	const formatted = FORMATTED_BOUNDS.getOrInsertComputed(bounds, () => [...bounds.map(goNumber), '+Inf'].join(' '));
	return { labels, value: count, buckets: { bounds: formatted, counts: counts.slice(), sum } };
}
