/** Renders a result, and an earlier one, as an HTML page with plots. */
import { escapeControls, truncateTo } from '../display-bytes.ts';
import { htmlPage, htmlTable } from './html-page.ts';
import { headingsOf, tablesOf } from './report.ts';
import { isLimitedByGenerator, labelOf, PAGE_TITLE, REQUEST_NAMES, REQUESTS, type RequestName, type Result, type Row, rowOf } from './result.ts';
import { type Axis, drawPlot, escapeText, evenTicks, logarithmicTicks, type PlotLine, type Point } from './svg-plot.ts';
import { verdictOf } from './verdict.ts';

const PERCENTILES = ['p50', 'p90', 'p99', 'max'] as const;
const COLORS = 7;
const LEGEND_COLUMNS = 28;
/** Stands for a request that did not succeed. A plot draws it at its upper edge. */
const FAILED = Number.MAX_VALUE;

export function chartPage(result: Result, earlier: Result | null): string {
	const runs = earlier === null ? [result] : [result, earlier];
	// A chart must stay marked when it is copied without the rest of the page.
	const mark = runs.some(isLimitedByGenerator) ? 'UNRELIABLE RUN: ' : '';
	const plots = [stepPlot(runs, mark), ...REQUEST_NAMES.map((request) => percentilePlot(runs, request, mark))];
	const text = (line: string): string => escapeText(escapeControls(line));
	const paragraphs = (lines: readonly string[]): string => lines.map((line) => `<p>${text(line)}</p>`).join('\n');
	const { headline, details } = verdictOf(result, earlier) ?? { headline: 'Latency at each member', details: [] };
	const body = `<h1>${text(headline)}</h1>
<div class="plots">${timeline(runs, mark)}<div class="summary">${paragraphs([...details, ...headingsOf(result, earlier)])}</div></div>
${paragraphs(result.notes)}
${tablesOf(result, earlier).toReversed().map(htmlTable).join('<br>\n')}<br>
<div class="plots">${plots.join('\n')}</div>`;
	return htmlPage({ title: `${PAGE_TITLE} ${result.startedAt}`, body });
}

/** Shows the puts, or else the first kind of request that was measured. */
function timeline(runs: readonly Result[], mark: string): string {
	const request = runs[0]?.steps[0]?.rows[0]?.request ?? 'put';
	const seconds = Math.max(...runs.map(({ steps }) => steps[0]?.seconds ?? 0));
	return latencyPlot(
		`${mark}slowest ${REQUESTS[request]} of each second`,
		{ title: 'seconds', isLogarithmic: false, ticks: evenTicks(0, seconds) },
		memberLines(runs, request, ({ maxBySecond }) => maxBySecond.map((max, second) => [second + 0.5, max ?? FAILED])),
	);
}

function percentilePlot(runs: readonly Result[], request: RequestName, mark: string): string {
	return latencyPlot(
		mark + REQUESTS[request],
		{ title: 'percentile', isLogarithmic: false, ticks: PERCENTILES.map((text, at) => ({ at, text })) },
		memberLines(runs, request, (row) => PERCENTILES.map((name, i) => [i, row[name] ?? FAILED])),
	);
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

function stepPlot(runs: readonly Result[], mark: string): string {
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
	return latencyPlot(`${mark}p99 at the slowest member`, { title: 'requests/s of each kind at each member', isLogarithmic: true, ticks }, lines);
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
