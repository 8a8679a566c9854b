/** Draws line charts as SVG text. Pure: the same points give the same bytes. Colors are CSS classes that the page defines. */

export interface PlotLine {
	readonly name: string;
	/** The index of the system, which selects the color. */
	readonly color: number;
	/** Solid, dashed or dotted. */
	readonly dash: 0 | 1 | 2;
	readonly points: readonly Point[];
}

export type Point = readonly [x: number, y: number];

export interface Axis {
	readonly title: string;
	readonly isLogarithmic: boolean;
	/** Grid lines and their labels. The outermost ticks bound the plot. */
	readonly ticks: readonly Tick[];
}

export interface Tick {
	readonly at: number;
	readonly text: string;
}

export interface Plot {
	readonly title: string;
	readonly x: Axis;
	readonly y: Axis;
	readonly lines: readonly PlotLine[];
}

const WIDTH = 560;
const HEIGHT = 320;
const MARGIN = { left: 64, right: 24, top: 28, bottom: 44 };
/** The legend is below the plot, in two columns. */
const LEGEND = { step: 15, column: 236 };

export function drawPlot({ title, x, y, lines }: Plot): string {
	const scaleX = scaleOf(x, [MARGIN.left, WIDTH - MARGIN.right]);
	const scaleY = scaleOf(y, [HEIGHT - MARGIN.bottom, MARGIN.top]);
	const bottom = HEIGHT - MARGIN.bottom;
	const right = WIDTH - MARGIN.right;
	const parts = [
		`<text class="title" x="${MARGIN.left}" y="16">${escapeText(title)}</text>`,
		...x.ticks.map(({ at, text }) => {
			const px = fixed(scaleX(at));
			return `<line class="grid" x1="${px}" x2="${px}" y1="${MARGIN.top}" y2="${bottom}"/><text text-anchor="middle" x="${px}" y="${bottom + 15}">${escapeText(text)}</text>`;
		}),
		...y.ticks.map(({ at, text }) => {
			const py = fixed(scaleY(at));
			return `<line class="grid" x1="${MARGIN.left}" x2="${right}" y1="${py}" y2="${py}"/><text text-anchor="end" x="${MARGIN.left - 6}" y="${py}" dy="4">${escapeText(text)}</text>`;
		}),
		`<text text-anchor="middle" x="${(MARGIN.left + right) / 2}" y="${HEIGHT - 8}">${escapeText(x.title)}</text>`,
		`<text text-anchor="middle" transform="translate(14 ${(MARGIN.top + bottom) / 2}) rotate(-90)">${escapeText(y.title)}</text>`,
		...lines.map((line, i) => drawLine(line, { scaleX, scaleY, legendIndex: i })),
	];
	const legendHeight = Math.ceil(lines.length / 2) * LEGEND.step;
	return `<svg viewBox="0 0 ${WIDTH} ${HEIGHT + legendHeight}" role="img" aria-label="${escapeText(title)}">${parts.join('\n')}</svg>`;
}

/** Turns a plot into an SVG file, which has no page to define its colors. */
export function standalone(plot: string, width = WIDTH): string {
	const style = `text{font:11px sans-serif}.title{font-weight:600;font-size:12px}.grid{stroke:#d9dde2}.line{fill:none;stroke-width:1.8}
.d1{stroke-dasharray:6 4}.d2{stroke-dasharray:2 3}.c0{stroke:#0b62d6}.c1{stroke:#c2410c}.c2{stroke:#15803d}`;
	const head = `<svg xmlns="http://www.w3.org/2000/svg" width="${width}"$1>\n<style>${style}</style>\n<rect width="100%" height="100%" fill="white"/>\n`;
	return `${plot.replace(/^<svg([^>]*)>/, head)}\n`;
}

type Scale = (value: number) => number;

/** Values beyond the outermost ticks are drawn at the edge. */
function scaleOf({ ticks, isLogarithmic }: Axis, [from, to]: readonly [number, number]): Scale {
	const ends = ticks.map(({ at }) => at);
	const transform = (value: number): number => (isLogarithmic ? Math.log10(Math.max(value, Number.MIN_VALUE)) : value);
	const low = transform(Math.min(...ends));
	const high = transform(Math.max(...ends));
	return (value) => from + ((Math.min(high, Math.max(low, transform(value))) - low) / (high - low || 1)) * (to - from);
}

interface Drawing {
	readonly scaleX: Scale;
	readonly scaleY: Scale;
	/** Position in the legend. */
	readonly legendIndex: number;
}

function drawLine({ name, color, dash, points }: PlotLine, { scaleX, scaleY, legendIndex }: Drawing): string {
	const kind = `line c${color} d${dash}`;
	const finite = points.filter((point) => point.every(Number.isFinite));
	const path = finite.map(([px, py]) => `${fixed(scaleX(px))},${fixed(scaleY(py))}`).join(' ');
	const legendY = HEIGHT + 6 + Math.floor(legendIndex / 2) * LEGEND.step;
	const legendX = MARGIN.left + (legendIndex % 2) * LEGEND.column;
	const legend = `<line class="${kind}" x1="${legendX}" x2="${legendX + 22}" y1="${legendY}" y2="${legendY}"/><text x="${legendX + 28}" y="${legendY}" dy="4">${escapeText(name)}</text>`;
	return `<polyline class="${kind}" points="${path}"/>${legend}`;
}

/** Returns ticks for a logarithmic axis, from the series 1, 2, 5, 10, ..., that enclose the values. */
export function logarithmicTicks(values: readonly number[], textOf: (value: number) => string): readonly Tick[] {
	const positive = values.filter((value) => Number.isFinite(value) && value > 0);
	const low = Math.min(...positive, Number.POSITIVE_INFINITY);
	const high = Math.max(...positive, Number.NEGATIVE_INFINITY);
	if (positive.length === 0) {
		return [1, 10].map((at) => ({ at, text: textOf(at) }));
	}
	const steps: number[] = [];
	for (let power = Math.floor(Math.log10(low)); power <= Math.ceil(Math.log10(high)); power++) {
		steps.push(...[1, 2, 5].map((digit) => Number((digit * 10 ** power).toPrecision(1))));
	}
	const first = steps.findLastIndex((step) => step <= low);
	const last = steps.findIndex((step) => step >= high);
	const chosen = steps.slice(Math.max(0, first), Math.max(first + 2, last + 1));
	return chosen.map((at) => ({ at, text: textOf(at) }));
}

/** Returns ticks for a linear axis that cover `low` to `high` in at most ten round steps. */
export function evenTicks(low: number, high: number): readonly Tick[] {
	const rough = Math.max(high - low, 1) / 8;
	const power = 10 ** Math.floor(Math.log10(rough));
	const step = [1, 2, 5, 10].map((digit) => digit * power).find((each) => each >= rough) ?? rough;
	const ticks: Tick[] = [];
	for (let i = Math.floor(low / step); i <= Math.ceil(high / step); i++) {
		const at = Number((i * step).toPrecision(12));
		ticks.push({ at, text: `${at}` });
	}
	return ticks;
}

export function escapeText(text: string): string {
	const entities: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;', "'": '&#39;' };
	return text.replace(/[&<>"']/g, (character) => entities[character] ?? '');
}

function fixed(value: number): string {
	return value.toFixed(1);
}
