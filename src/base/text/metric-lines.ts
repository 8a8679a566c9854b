/** Parses Prometheus metric lines, and computes increases, means and quantiles between two scrapes. */
import { MILLISECONDS_PER_SECOND } from '../duration.ts';

type Labels = Readonly<Record<string, string>>;

export interface MetricSample {
	readonly name: string;
	readonly labels: Labels;
	readonly value: number;
}

/** Keyed by the metric name including its labels. */
export type Samples = ReadonlyMap<string, MetricSample>;

export interface Scrape {
	/** The time of the scrape, on the performance.now() clock. */
	readonly at: number;
	readonly samples: Samples;
	/** When the process started, in Unix milliseconds. Present if a series of scrapes can span a restart. */
	readonly startedAt?: number;
}

const KEY = /^([a-zA-Z_:][\w:]*)(?:\{(.*)\})?$/;
const LABEL = /(\w+)="((?:\\.|[^"\\])*)"/g;
/** The threads of a process compute slightly different start times. */
const START_MILLISECONDS_MAX = 250;

/** Appends a scrape to a series. Counters begin at zero again after a restart, so a restart begins a new series. */
export function withLatest<Each extends Scrape>(series: readonly Each[], scrape: Each): readonly Each[] {
	const hasRestarted = Math.abs((scrape.startedAt ?? 0) - (series.at(-1)?.startedAt ?? 0)) > START_MILLISECONDS_MAX;
	return hasRestarted ? [scrape] : [...series, scrape];
}

/** Returns a copy of `before`, updated with the metric lines in `lines`. A line with the value 0 removes its sample. */
export function readSamples(lines: readonly string[], before: Samples = new Map()): Samples {
	const samples = new Map(before);
	for (const line of lines) {
		const end = line.lastIndexOf(' ');
		const key = line.slice(0, end);
		const value = Number(line.slice(end + 1));
		const parts = value === 0 ? null : (samples.get(key) ?? partsOf(key));
		if (parts === null) {
			samples.delete(key);
		} else {
			samples.set(key, { name: parts.name, labels: parts.labels, value });
		}
	}
	return samples;
}

/** Returns the value of a metric without labels, or null if no line has it. */
export function readMetric(lines: readonly string[], name: string): number | null {
	const line = lines.find((each) => each.startsWith(`${name} `));
	return line === undefined ? null : totalOf(readSamples([line]), name);
}

function partsOf(key: string): Omit<MetricSample, 'value'> | null {
	const parts = KEY.exec(key);
	if (parts === null) {
		return null;
	}
	const [, name = '', labelText = ''] = parts;
	return { name, labels: Object.fromEntries([...labelText.matchAll(LABEL)].map(([, label = '', text = '']) => [label, text])) };
}

type Named = readonly (readonly [line: string, sample: MetricSample])[];

/** Caches an index by metric name for each set of samples, so that a lookup does not scan hundreds of lines. */
const BY_NAME = new WeakMap<Samples, Map<string, [string, MetricSample][]>>();

export function samplesOf(samples: Samples, name: string): Named {
	let byName = BY_NAME.get(samples);
	if (byName === undefined) {
		byName = new Map();
		for (const row of samples) {
			const known = byName.get(row[1].name);
			if (known === undefined) {
				byName.set(row[1].name, [row]);
			} else {
				known.push(row);
			}
		}
		BY_NAME.set(samples, byName);
	}
	return byName.get(name) ?? [];
}

export function totalOf(samples: Samples, name: string): number {
	return samplesOf(samples, name).reduce((sum, [, { value }]) => sum + value, 0);
}

/** Returns a counter's increase between two scrapes, summed by group. `pick` maps a sample's labels to its group, or to null to skip it. */
export function increases(from: Scrape, to: Scrape, metric: string, pick: (labels: Labels) => string | null): ReadonlyMap<string, number> {
	const sums = new Map<string, number>();
	for (const [line, { labels, value }] of samplesOf(to.samples, metric)) {
		const name = pick(labels);
		if (name !== null) {
			const before = from.samples.get(line)?.value ?? 0;
			sums.set(name, (sums.get(name) ?? 0) + Math.max(0, value - before));
		}
	}
	return sums;
}

/** Returns a counter's increase per second from the first to the last scrape, or null if they span no time. */
export function rateOf(scrapes: readonly Scrape[], metric: string): number | null {
	const [first, last] = [scrapes[0], scrapes.at(-1)];
	if (first === undefined || last === undefined || last.at <= first.at) {
		return null;
	}
	return (MILLISECONDS_PER_SECOND * (increases(first, last, metric, () => '').get('') ?? 0)) / (last.at - first.at);
}

/** Works like Prometheus's histogram_quantile, from the first to the last scrape. Returns milliseconds, or null if there were no observations. */
export function quantileMs(scrapes: readonly Scrape[], which: { readonly name: string; readonly labels?: Labels }, share: number): number | null {
	const [from, to] = [scrapes[0], scrapes.at(-1)];
	if (from === undefined || to === undefined) {
		return null;
	}
	const isWanted = having(which.labels);
	const below = increases(from, to, `${which.name}_bucket`, (labels) => (isWanted(labels) ? (labels['le'] ?? null) : null));
	const rows = [...below].map(([bound, count]) => ({ bound: bound === '+Inf' ? Number.POSITIVE_INFINITY : Number(bound), count }));
	rows.sort((a, b) => a.bound - b.bound);
	const total = rows.at(-1)?.count ?? 0;
	if (total === 0) {
		return null;
	}
	let lo = 0;
	let countLo = 0;
	for (const { bound, count } of rows) {
		if (count >= total * share) {
			const seconds = Number.isFinite(bound) && count > countLo ? lo + ((bound - lo) * (total * share - countLo)) / (count - countLo) : lo;
			return seconds * MILLISECONDS_PER_SECOND;
		}
		lo = bound;
		countLo = count;
	}
	return lo * MILLISECONDS_PER_SECOND;
}

function having(wanted: Labels = {}): (labels: Labels) => boolean {
	const pairs = Object.entries(wanted);
	return (labels) => pairs.every(([key, value]) => labels[key] === value);
}

/** Returns the mean of the observations between the first and last scrape, in milliseconds, or null if there were none. */
export function meanOf(scrapes: readonly Scrape[], name: string, labels: Labels = {}): number | null {
	const [first, last] = [scrapes[0], scrapes.at(-1)];
	if (first === undefined || last === undefined) {
		return null;
	}
	const isWanted = having(labels);
	const grown = (suffix: string): number => increases(first, last, name + suffix, (found) => (isWanted(found) ? '' : null)).get('') ?? 0;
	const count = grown('_count');
	return count === 0 ? null : (MILLISECONDS_PER_SECOND * grown('_sum')) / count;
}
