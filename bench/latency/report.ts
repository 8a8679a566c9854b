/** Formats the medians of the latency cases as a table and as a bar chart. Pure. */
import { escapeText } from '../../src/admin/ctl/bench/svg-plot.ts';
import { keysOf } from '../harness/options.ts';
import { grouped, type Measurement, ratiosOf, type Samples, type Series, spread, valuesOf } from '../harness/results.ts';
import { aligned, type Figure, showNumber } from '../harness/sample.ts';

/** The figures of a step that are shown, each with its label, and the heading under which they appear. */
export interface Charted {
	readonly panel: string;
	readonly labels: Readonly<Partial<Record<Figure, string>>>;
}

type Runs = Samples<Measurement & { readonly chart?: Charted }>;

interface Panel<Row> {
	readonly heading: string;
	readonly rows: readonly (Row & { readonly label: string })[];
}

const COLORS = ['#8a8f98', '#1f6feb', '#2da44e', '#bf8700', '#8250df'];
const CHART = { width: 720, label: 250, bars: 400, bar: 12, gap: 9, heading: 34 };

/** The ratios are to the first system. */
export function describeLatencies(runs: Runs, systems: readonly string[]): string {
	const [first = '', ...others] = systems;
	const tables = panelsOf(runs).flatMap(({ heading, rows }) => [
		[],
		[heading, ...systems.map(nameOf), ...others.map((system) => `${system} / ${first}`)],
		...rows.map(({ label, ...row }) => [
			`  ${label}`,
			...mediansOf(runs, row, systems).map(showNumber),
			...others.map((system) => showRatios(ratiosOf(runs, { ...row, system }, { ...row, system: first }))),
		]),
	]);
	return aligned(tables.slice(1));
}

export function drawLatencies(runs: Runs, systems: readonly string[]): string {
	const panels = panelsOf(runs).map(({ heading, rows }) => ({
		heading,
		rows: rows.map((row) => ({ ...row, values: mediansOf(runs, row, systems) })),
	}));
	return drawBars(panels, systems);
}

/** A row has one value for each system. Each panel has its own scale. */
export function drawBars(panels: readonly Panel<{ readonly values: readonly number[] }>[], systems: readonly string[]): string {
	const parts = systems.map((system, i) => {
		const x = 10 + (i * CHART.width) / systems.length;
		return `<rect x="${x}" y="8" width="12" height="12" fill="${COLORS[i % COLORS.length]}"/><text x="${x + 17}" y="18">${escapeText(nameOf(system))}</text>`;
	});
	let y = 24;
	for (const { heading, rows } of panels) {
		const longest = Math.max(Number.MIN_VALUE, ...rows.flatMap(({ values }) => values).filter(Number.isFinite));
		y += CHART.heading;
		parts.push(`<text x="10" y="${y - 10}" font-weight="bold">${heading}</text>`);
		for (const { label, values } of rows) {
			parts.push(`<text x="${CHART.label - 8}" y="${y + (values.length * CHART.bar) / 2 + 4}" text-anchor="end">${escapeText(label)}</text>`);
			for (const [i, value] of values.entries()) {
				// A system has no value if all its runs failed.
				const [width, text] = Number.isNaN(value) ? [0, 'none'] : [Math.round(Math.min(1, value / longest) * CHART.bars), showNumber(value)];
				parts.push(`<rect x="${CHART.label}" y="${y}" width="${width}" height="${CHART.bar - 1}" fill="${COLORS[i % COLORS.length]}"/>`);
				parts.push(`<text x="${CHART.label + width + 4}" y="${y + CHART.bar - 2}" font-size="10">${text}</text>`);
				y += CHART.bar;
			}
			y += CHART.gap;
		}
	}
	const size = `width="${CHART.width}" height="${y}"`;
	return `<svg xmlns="http://www.w3.org/2000/svg" ${size} font-family="sans-serif" font-size="12"><title>Median latency in milliseconds</title>\n<rect ${size} fill="white"/>\n${parts.join('\n')}\n</svg>\n`;
}

function nameOf(system: string): string {
	return system.startsWith('etcd') ? system : `quorate (${system})`;
}

function panelsOf({ samples }: Runs): readonly Panel<Omit<Series, 'system'>>[] {
	const charts = new Map(samples.flatMap(({ step, chart }) => (chart === undefined ? [] : [[step, chart] as const])));
	return grouped([...charts], ([, { panel }]) => panel).map(([heading, steps]) => ({
		heading,
		rows: steps.flatMap(([step, { labels }]) => keysOf(labels).map((figure) => ({ step, figure, label: labels[figure] ?? '' }))),
	}));
}

function mediansOf(runs: Runs, row: Omit<Series, 'system'>, systems: readonly string[]): readonly number[] {
	return systems.map((system) => spread(valuesOf(runs, { ...row, system })).median);
}

/** The median ratio, with the range over the runs if there are several. */
function showRatios(ratios: readonly number[]): string {
	const range = ratios.length > 1 ? ` (${Math.min(...ratios).toFixed(2)}-${Math.max(...ratios).toFixed(2)})` : '';
	return `${spread(ratios).median.toFixed(2)}${range}`;
}
