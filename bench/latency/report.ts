/** Formats the results of the latency benchmark as a table, as a bar chart and as a page. Pure. */

import { htmlPage, htmlTable } from '../../src/admin/ctl/bench/html-page.ts';
import { escapeText } from '../../src/admin/ctl/bench/svg-plot.ts';
import type { Report } from '../harness/report.ts';
import { grouped, type Measurement, notesOf, spread, tableOf } from '../harness/results.ts';
import { aligned, FIGURES, showNumber } from '../harness/sample.ts';

/** One figure from one run of the overview. */
export interface Sample {
	readonly system: string;
	readonly rtt: number;
	/** The members that the clients use. */
	readonly at: 'leader' | 'follower' | 'all';
	readonly title: string;
	readonly milliseconds: number;
}

/** One run's value in the chart. A bar shows the median of the runs. */
interface Bar {
	readonly panel: string;
	readonly label: string;
	readonly system: string;
	readonly value: number;
}

const ORDER = ['leader', 'follower', 'all'];
const CHARTED_FIGURES = ['p50', 'p99', 'knee', 'firstWrite'] as const;
const COLORS = ['#8a8f98', '#1f6feb', '#2da44e', '#bf8700', '#8250df'];
const CHART = { width: 720, label: 250, bars: 400, bar: 12, gap: 9, heading: 34 };

export function describeOverview(samples: readonly Sample[], systems: readonly string[]): string {
	const [first = '', ...others] = systems;
	const heading = ['RTT', 'clients at', 'median ms', ...systems.map(nameOf), ...others.map((system) => `${system} / ${first}`)];
	const rows = grouped(sorted(samples), ({ rtt, at, title }) => `${rtt} ms\t${at}\t${title}`).map(([cells, row]) => {
		const values = systems.map((name) => row.filter(({ system }) => system === name).map(({ milliseconds }) => milliseconds));
		const [base = [], ...rest] = values;
		const ratios = rest.map((runs) => showRatios(runs.map((value, run) => value / (base[run] ?? Number.NaN))));
		return [...cells.split('\t'), ...values.map((runs) => showNumber(median(runs))), ...ratios];
	});
	return aligned([heading, ...rows]);
}

/** Draws one panel for each RTT, and one for the failover. */
export function drawOverview(samples: readonly Sample[], systems: readonly string[]): string {
	const bars = sorted(samples).map(({ system, rtt, at, title, milliseconds }) => ({
		panel: `${title.includes('failover') ? 'Failover' : 'Median latency'} in ms, ${rtt} ms RTT between members`,
		label: at === 'all' ? title : `${title} at ${at === 'leader' ? 'the leader' : 'a follower'}`,
		system,
		value: milliseconds,
	}));
	return drawBars('Median latency in milliseconds', bars, systems);
}

/** Draws one panel for each section and figure. A step is named "SECTION" or "SECTION: RATE OR KNEE". */
export function drawRates(samples: readonly Measurement[], systems: readonly string[]): string {
	const bars = samples.flatMap(({ step, system, figures }) => {
		const [section, label = 'after the kill'] = step.split(': ');
		return CHARTED_FIGURES.flatMap((figure) => {
			const [value, [name, unit]] = [figures[figure], FIGURES[figure]];
			return value === undefined ? [] : [{ panel: `${section}: ${name.replace(' after', '')} (${unit})`, label, system, value }];
		});
	});
	// etcd comes first, so that it has the same color as in the overview.
	const ordered = systems.toSorted((a, b) => Number(b.startsWith('etcd')) - Number(a.startsWith('etcd')));
	return drawBars('Latency at fixed rates', bars, ordered);
}

/** A page with the chart, and with a table of all figures for each step. */
export function htmlReport({ machine, options }: Report['head'], samples: readonly Measurement[], chart: string): string {
	const body = `<style>svg{width:${CHART.width}px;color:#000}</style><h1>Leader latency</h1>
<p>The chart shows medians. Three numbers in a table are the minimum, median and maximum over the runs. bench/latency/README.md explains the method.</p>
<details><summary>Machine and options</summary><code>${escapeText(JSON.stringify({ machine, options }))}</code></details>
${chart}${grouped(samples, ({ step }) => step)
	.map(([step, runs]) => stepTable(runs, step))
	.join('\n')}`;
	return htmlPage({ title: `Leader latency ${machine.commit}`, body });
}

export function stepTable(samples: readonly Measurement[], step: string): string {
	return `${htmlTable(tableOf({ samples }, step))}<p>${notesOf({ samples }, step).map(escapeText).join('<br>')}</p>`;
}

/** Each panel has its own scale. */
function drawBars(title: string, bars: readonly Bar[], systems: readonly string[]): string {
	const parts = systems.map((system, i) => {
		const x = 10 + (i * CHART.width) / systems.length;
		return `<rect x="${x}" y="8" width="12" height="12" fill="${COLORS[i % COLORS.length]}"/><text x="${x + 17}" y="18">${escapeText(nameOf(system))}</text>`;
	});
	let y = 24;
	for (const [heading, panel] of grouped(bars, (bar) => bar.panel)) {
		const rows = grouped(panel, ({ label }) => label).map(([label, row]) => ({
			label,
			values: systems.map((name) => median(row.filter(({ system }) => system === name).map(({ value }) => value))),
		}));
		const longest = Math.max(Number.MIN_VALUE, ...rows.flatMap(({ values }) => values).filter(Number.isFinite));
		y += CHART.heading;
		parts.push(`<text x="10" y="${y - 10}" font-weight="bold">${heading}</text>`);
		for (const { label, values } of rows) {
			parts.push(`<text x="${CHART.label - 8}" y="${y + (values.length * CHART.bar) / 2 + 4}" text-anchor="end">${escapeText(label)}</text>`);
			for (const [i, value] of values.entries()) {
				// A system has no value at the rates above the one that saturated it.
				const [width, text] = Number.isNaN(value) ? [0, 'none'] : [Math.round(Math.min(1, value / longest) * CHART.bars), showNumber(value)];
				parts.push(`<rect x="${CHART.label}" y="${y}" width="${width}" height="${CHART.bar - 1}" fill="${COLORS[i % COLORS.length]}"/>`);
				parts.push(`<text x="${CHART.label + width + 4}" y="${y + CHART.bar - 2}" font-size="10">${text}</text>`);
				y += CHART.bar;
			}
			y += CHART.gap;
		}
	}
	const size = `width="${CHART.width}" height="${y}"`;
	return `<svg xmlns="http://www.w3.org/2000/svg" ${size} font-family="sans-serif" font-size="12"><title>${title}</title>\n<rect ${size} fill="white"/>\n${parts.join('\n')}\n</svg>\n`;
}

function nameOf(system: string): string {
	return /^(etcd|quorate)/.test(system) ? system : `quorate (${system})`;
}

function sorted(samples: readonly Sample[]): readonly Sample[] {
	const isLast = ({ title }: Sample): number => Number(title.includes('failover'));
	return samples.toSorted((a, b) => isLast(a) - isLast(b) || a.rtt - b.rtt || ORDER.indexOf(a.at) - ORDER.indexOf(b.at));
}

/** The median ratio, with the range over the runs if there are several. */
function showRatios(ratios: readonly number[]): string {
	const range = ratios.length > 1 ? ` (${Math.min(...ratios).toFixed(2)}-${Math.max(...ratios).toFixed(2)})` : '';
	return `${median(ratios).toFixed(2)}${range}`;
}

function median(values: readonly number[]): number {
	return spread(values).median;
}
