/** Renders the metrics of one or more threads in the Prometheus text format. */

import { getOrInsert } from './get-or-insert.ts';
import type { Labels, Metric } from './metric.ts';

const ZERO = ' 0';

const ESCAPED = /[\\\n"]/;

/** `threads` holds the metrics of each thread. Metrics with the same name are merged by sum or maximum. */
export function formatMetricsPage(threads: readonly (readonly Metric[])[]): string {
	const byName = new Map<string, Metric[]>();
	for (const metric of threads.flat()) {
		getOrInsert(byName, metric.name, (): Metric[] => []).push(metric);
	}
	let page = '';
	for (const metrics of byName.values()) {
		page += metrics.length === 1 ? formatOne(metrics[0] as Metric) : formatMerged(metrics);
	}
	return page;
}

/** Fast path for the common case, a metric that only one thread reports. */
function formatOne({ name, help, type, values, zeros }: Metric): string {
	let lines = formatMetricHeader(name, help, type);
	for (const { labels, value, metricName } of values) {
		lines += `${sampleName(metricName ?? name, labels)} ${formatSampleValue(value)}\n`;
	}
	return lines + (zeros ?? '');
}

function formatMerged(metrics: readonly Metric[]): string {
	const { name, help, type, aggregator } = metrics[0] as Metric;
	const merged = new Map<string, number>();
	for (const { values } of metrics) {
		for (const { labels, value, metricName } of values) {
			const line = sampleName(metricName ?? name, labels);
			const known = merged.get(line);
			merged.set(line, known === undefined ? value : aggregator === 'max' ? Math.max(known, value) : known + value);
		}
	}
	for (const zero of metrics.flatMap(({ zeros }) => zeros?.split('\n') ?? [])) {
		const line = zero.slice(0, -ZERO.length);
		if (line !== '' && !merged.has(line)) {
			merged.set(line, 0);
		}
	}
	let lines = formatMetricHeader(name, help, type);
	for (const [line, value] of merged) {
		lines += `${line} ${formatSampleValue(value)}\n`;
	}
	return lines;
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
