/** Renders the leader-latency results as one self-contained HTML page with tables and plots, without scripts or external resources. Pure. */
import { decodeFromCompressedBase64 } from 'hdr-histogram-js';
import { htmlPage, htmlTable } from '../../src/admin/ctl/bench/html-page.ts';
import { drawPlot, escapeText, evenTicks, logarithmicTicks, type PlotLine, type Point } from '../../src/admin/ctl/bench/svg-plot.ts';
import type { Report } from '../harness/report.ts';
import { grouped, type Measurement, notesOf, samplesOf, spread, tableOf, valuesOf } from '../harness/results.ts';
import type { Figure } from '../harness/sample.ts';
import { type LatencyRun, SLICE_MS } from './results.ts';

/** The points of the percentile plot. Its x axis is logarithmic in the fraction of requests that are slower. */
const PERCENTILES = [0, 50, 75, 90, 95, 97.5, 99, 99.5, 99.75, 99.9, 99.95, 99.99] as const;
const NAMED_PERCENTILES = [0, 90, 99, 99.9, 99.99] as const;
/** The number of rates in one percentile plot. More lines would be indistinguishable. */
const RATES_SHOWN = 3;
const DASHES = [0, 1, 2] as const;
const TIME_LINE = { from: -500, to: 3_000 };

/** A step is named "SECTION" or "SECTION: RATE OR KNEE". */
export function htmlReport({ machine, options }: Report['head'], samples: readonly LatencyRun[]): string {
	const systems = [...new Set(samples.map(({ system }) => system))];
	const sections = grouped(samples, ({ step }) => step.replace(/:.*/, '')).map(([title, group]) => {
		const rates = group.filter(({ histogram }) => histogram !== undefined);
		const plots = rates.length > 0 ? [percentilePlot(rates, systems), throughputPlot(rates, systems)] : failOverPlots(group, systems);
		const tables = stepsOf(group).map((step) => stepTable(group, step));
		return `<h2>${escapeText(title)}</h2><div class="plots">${plots.join('\n')}</div>${tables.join('\n')}`;
	});
	const body = `<h1>Leader latency</h1>
<p>${escapeText(machine.date)}, commit ${escapeText(machine.commit)}${machine.isDirty ? ' with changes' : ''}, ${machine.cores} cores of ${escapeText(machine.cpu)}, ${machine.memoryGiB} GiB,
Linux ${escapeText(machine.kernel)}, Node ${escapeText(machine.node)}, ${escapeText(machine.filesystem)}; load before: ${machine.loadBefore.toFixed(2)}.</p>
<p>Requests are sent at a constant rate, without waiting for responses. Latency is measured from a request's scheduled send time. Figures are minimum / median / maximum over the
runs. A knee is the highest rate at which 99 % of all scheduled requests succeeded within the limit.</p>
<details><summary>Options</summary><code>${escapeText(JSON.stringify(options))}</code></details>
${sections.join('\n')}`;
	return htmlPage({ title: `Leader latency ${machine.commit}`, body });
}

function stepsOf(samples: readonly LatencyRun[]): readonly string[] {
	return [...new Set(samples.map(({ step }) => step))];
}

export function stepTable(samples: readonly Measurement[], step: string): string {
	return `${htmlTable(tableOf({ samples }, step))}<p>${notesOf({ samples }, step).map(escapeText).join('<br>')}</p>`;
}

/** Merges all runs of a rate into one distribution. */
function percentilePlot(group: readonly LatencyRun[], systems: readonly string[]): string {
	const rates = stepsOf(group);
	const shown = rates.filter((_, i) => rates.length <= RATES_SHOWN || i % Math.ceil(rates.length / RATES_SHOWN) === 0);
	const lines = shown.flatMap((step, i) =>
		systems.map((system, color): PlotLine => {
			const points = percentilePoints(samplesOf({ samples: group }, { step, system }));
			return { name: `${system} ${step}`, color, dash: DASHES[i] ?? 0, points };
		}),
	);
	const ticks = NAMED_PERCENTILES.map((percentile) => ({ at: slownessOf(percentile), text: `p${percentile}` }));
	const y = { title: 'ms', isLogarithmic: true, ticks: logarithmicTicks(heights(lines), String) };
	return drawPlot({ title: 'Latency by percentile', x: { title: 'share of requests', isLogarithmic: true, ticks }, y, lines });
}

function percentilePoints(runs: readonly LatencyRun[]): readonly Point[] {
	const [merged, ...others] = runs.map(({ histogram = '' }) => decodeFromCompressedBase64(histogram));
	if (merged === undefined) {
		return [];
	}
	// A decoded histogram only has capacity for its own range of values.
	merged.autoResize = true;
	for (const other of others) {
		merged.add(other);
	}
	if (merged.totalCount === 0) {
		return [];
	}
	return PERCENTILES.map((percentile): Point => [slownessOf(percentile), merged.getValueAtPercentile(percentile) / 1_000]);
}

function slownessOf(percentile: number): number {
	return 100 / (100 - percentile);
}

function throughputPlot(group: readonly LatencyRun[], systems: readonly string[]): string {
	const lines = systems.flatMap((system, color) => {
		const median = (step: string, figure: Figure): number => spread(valuesOf({ samples: group }, { step, system, figure })).median;
		return (['p50', 'p99'] as const).map((figure, i): PlotLine => {
			const points = stepsOf(group).map((step): Point => [median(step, 'throughput'), median(step, figure)]);
			return { name: `${system} ${figure}`, color, dash: DASHES[i] ?? 0, points };
		});
	});
	const widths = lines.flatMap(({ points }) => points.map(([x]) => x));
	return drawPlot({
		title: 'Throughput against latency',
		x: { title: 'responses per second', isLogarithmic: true, ticks: logarithmicTicks(widths, String) },
		y: { title: 'ms', isLogarithmic: true, ticks: logarithmicTicks(heights(lines), String) },
		lines,
	});
}

function heights(lines: readonly PlotLine[]): readonly number[] {
	return lines.flatMap(({ points }) => points.map(([, y]) => y));
}

/** Plots the median kill of each system over time, and the distribution of all kills. */
function failOverPlots(group: readonly LatencyRun[], systems: readonly string[]): readonly string[] {
	const timeOf = ({ figures }: LatencyRun): number => figures.firstWrite ?? Number.POSITIVE_INFINITY;
	const sorted = group.toSorted((a, b) => timeOf(a) - timeOf(b));
	const linesOf = (pointsOf: (kills: readonly LatencyRun[]) => readonly Point[]): readonly PlotLine[] =>
		systems.map((name, color) => ({ name, color, dash: 0, points: pointsOf(sorted.filter(({ system }) => system === name)) }));
	const times = Array.from({ length: (TIME_LINE.to - TIME_LINE.from) / SLICE_MS }, (_, i) => TIME_LINE.from + i * SLICE_MS);
	const lines = linesOf((kills) => {
		const slices = kills[Math.floor((kills.length - 1) / 2)]?.slices;
		return times.map((time) => [time, slices?.find(({ at }) => at === time)?.answered ?? 0]);
	});
	const plot = drawPlot({
		title: 'Successful writes per 20 ms around the median kill of the leader',
		x: { title: 'ms since the kill', isLogarithmic: false, ticks: evenTicks(TIME_LINE.from, TIME_LINE.to) },
		y: { title: 'writes', isLogarithmic: false, ticks: evenTicks(0, Math.max(1, ...heights(lines))) },
		lines,
	});
	const spreads = drawPlot({
		title: 'Time to the first successful write, cumulative share of kills',
		x: { title: 'ms', isLogarithmic: false, ticks: evenTicks(0, Math.max(1, ...group.map(timeOf).filter(Number.isFinite))) },
		y: { title: '%', isLogarithmic: false, ticks: evenTicks(0, 100) },
		lines: linesOf((kills) => kills.map((kill, i) => [timeOf(kill), ((i + 1) / kills.length) * 100])),
	});
	return [plot, spreads];
}
