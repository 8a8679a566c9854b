/** Renders a result, and an earlier one, as an HTML page with plots. */
import { escapeControls, truncateTo } from '../display-bytes.ts';
import { htmlPage, htmlTable } from './html-page.ts';
import { headingsOf, labelOf, tablesOf } from './report.ts';
import { PAGE_TITLE, REQUEST_NAMES, REQUESTS, type RequestName, type Result, type Row, rowOf } from './result.ts';
import { type Axis, drawPlot, escapeText, evenTicks, logarithmicTicks, type PlotLine, type Point } from './svg-plot.ts';

const PERCENTILES = ['p50', 'p90', 'p99', 'max'] as const;
const COLORS = 7;
const LEGEND_COLUMNS = 28;
/** Stands for a request that did not succeed. A plot draws it at its upper edge. */
const FAILED = Number.MAX_VALUE;

export function chartPage(result: Result, earlier: Result | null): string {
	const runs = earlier === null ? [result] : [result, earlier];
	const byPercentile: Axis = { title: 'percentile', isLogarithmic: false, ticks: PERCENTILES.map((text, at) => ({ at, text })) };
	const seconds = Math.max(...runs.map(({ steps }) => steps[0]?.seconds ?? 0));
	const plots = [
		stepPlot(runs),
		...REQUEST_NAMES.map((request) =>
			latencyPlot(
				REQUESTS[request],
				byPercentile,
				memberLines(runs, request, (row) => PERCENTILES.map((name, i) => [i, row[name] ?? FAILED])),
			),
		),
		latencyPlot(
			'slowest put of each second',
			{ title: 'seconds', isLogarithmic: false, ticks: evenTicks(0, seconds) },
			memberLines(runs, 'put', ({ maxBySecond }) => maxBySecond.map((max, second) => [second + 0.5, max ?? FAILED])),
		),
	];
	const paragraphs = (texts: readonly string[]): string => texts.map((text) => `<p>${escapeText(escapeControls(text))}</p>`).join('\n');
	const body = `<h1>Latency at each member</h1>
${paragraphs([...headingsOf(result, earlier), ...result.notes])}
<div class="plots">${plots.join('\n')}</div>
${tablesOf(result, earlier).map(htmlTable).join('<br>\n')}`;
	return htmlPage({ title: `${PAGE_TITLE} ${result.startedAt}`, body });
}

/** The lines of the earlier run are dashed. */
function lineOf(name: string, { run, color }: { readonly run: number; readonly color: number }, points: readonly Point[]): PlotLine {
	const shown = truncateTo(escapeControls(name), LEGEND_COLUMNS);
	return { name: run === 0 ? shown : `earlier: ${shown}`, color: color % COLORS, dash: run === 0 ? 0 : 1, points };
}

function memberLines(runs: readonly Result[], request: RequestName, pointsOf: (row: Row) => readonly Point[]): readonly PlotLine[] {
	return runs.flatMap(({ members, steps }, run) =>
		members.flatMap((member, color) => {
			const row = rowOf(steps[0], member, request);
			return row === null ? [] : [lineOf(labelOf(member), { run, color }, pointsOf(row))];
		}),
	);
}

function stepPlot(runs: readonly Result[]): string {
	const lines = runs.flatMap(({ steps }, run) =>
		REQUEST_NAMES.flatMap((request, color) => {
			const points = steps.flatMap(({ rate, rows }): Point[] => {
				const p99s = rows.filter((row) => row.request === request).map(({ p99 }) => p99 ?? FAILED);
				return p99s.length === 0 ? [] : [[rate, Math.max(...p99s)]];
			});
			return points.length < 2 ? [] : [lineOf(REQUESTS[request], { run, color }, points)];
		}),
	);
	const rates = new Set(lines.flatMap(({ points }) => points.map(([rate]) => rate)));
	const ticks = [...rates].map((at) => ({ at, text: `${at}` }));
	return latencyPlot('p99 at the slowest member', { title: 'requests/s of each kind at each member', isLogarithmic: true, ticks }, lines);
}

function latencyPlot(title: string, x: Axis, lines: readonly PlotLine[]): string {
	const heights = lines.flatMap(({ points }) => points.map(([, y]) => y));
	const ticks = logarithmicTicks(
		heights.filter((y) => y !== FAILED),
		String,
	);
	const failed = heights.includes(FAILED) ? [{ at: 2 * (ticks.at(-1)?.at ?? 1), text: 'failed' }] : [];
	return lines.length === 0 ? '' : drawPlot({ title, x, y: { title: 'ms', isLogarithmic: true, ticks: [...ticks, ...failed] }, lines });
}
