/** Renders the metrics of one or more threads in the Prometheus text format. */

import type { Buckets, Labels, Metric, Sample } from './metric.ts';

const ZERO = ' 0';

const ESCAPED = /[\\\n"]/;

/** `threads` holds the metrics of each thread. Metrics with the same name are merged by sum or maximum. */
export function formatMetricsPage(threads: readonly (readonly Metric[])[]): string {
	const byName = new Map<string, Metric[]>();
	for (const metric of threads.flat()) {
		byName.getOrInsertComputed(metric.name, (): Metric[] => []).push(metric);
	}
	let page = '';
	for (const metrics of byName.values()) {
		page += formatMetric(metrics.length === 1 ? (metrics[0] as Metric) : merge(metrics));
	}
	return page;
}

function formatMetric({ name, help, type, values, zeros }: Metric): string {
	let lines = formatMetricHeader(name, help, type);
	for (const { labels, value, buckets } of values) {
		lines += buckets === undefined ? `${sampleName(name, labels)} ${formatSampleValue(value)}\n` : formatBuckets(name, labels, buckets);
	}
	return lines + (zeros ?? '');
}

function formatBuckets(name: string, labels: Labels, { bounds, counts, sum }: Buckets): string {
	const labelled = sampleName('', labels);
	const prefix = `${name}_bucket${labelled === '' ? '{' : `${labelled.slice(0, -1)},`}le="`;
	let lines = '';
	let below = 0;
	bounds.split(' ').forEach((bound, i) => {
		below += counts[i] as number;
		lines += `${prefix}${bound}"} ${below}\n`;
	});
	return `${lines}${name}_sum${labelled} ${formatSampleValue(sum)}\n${name}_count${labelled} ${below}\n`;
}

function merge(metrics: readonly Metric[]): Metric {
	const first = metrics[0] as Metric;
	const merged = new Map<string, Sample>();
	for (const sample of metrics.flatMap(({ values }) => values)) {
		const line = sampleName(first.name, sample.labels);
		const known = merged.get(line);
		merged.set(line, known === undefined ? sample : mergeSamples(known, sample, first.aggregator));
	}
	const zeros = [...new Set(metrics.flatMap((metric) => metric.zeros?.split('\n') ?? []))];
	const remaining = zeros.filter((zero) => zero !== '' && !merged.has(zero.slice(0, -ZERO.length)));
	return { ...first, values: [...merged.values()], zeros: remaining.map((zero) => `${zero}\n`).join('') };
}

function mergeSamples({ labels, value, buckets }: Sample, other: Sample, aggregator: Metric['aggregator']): Sample {
	if (buckets === undefined || other.buckets === undefined) {
		return { labels, value: aggregator === 'max' ? Math.max(value, other.value) : value + other.value };
	}
	const counts = other.buckets.counts.map((count, i) => count + (buckets.counts[i] as number));
	return { labels, value: value + other.value, buckets: { bounds: buckets.bounds, counts, sum: buckets.sum + other.buckets.sum } };
}

/** `name{a="1",b="2"}` */
export function sampleName(name: string, labels: Labels): string {
	let text = '';
	for (const key in labels) {
		text += `${text === '' ? '' : ','}${key}="${escapeLabel(labels[key] as string)}"`;
	}
	return text === '' ? name : `${name}{${text}}`;
}

function formatSampleValue(value: number): string {
	return Number.isFinite(value) ? String(value) : Number.isNaN(value) ? 'NaN' : value > 0 ? '+Inf' : '-Inf';
}

/** Returns the HELP and TYPE lines of a metric. */
function formatMetricHeader(name: string, help: string, type: string): string {
	return `# HELP ${name} ${help.replaceAll('\\', '\\\\').replaceAll('\n', '\\n')}\n# TYPE ${name} ${type}\n`;
}

function escapeLabel(text: string): string {
	return ESCAPED.test(text) ? text.replaceAll('\\', '\\\\').replaceAll('\n', '\\n').replaceAll('"', '\\"') : text;
}
