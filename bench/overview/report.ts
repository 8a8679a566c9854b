/** Formats the results of the overview as a table and as a bar chart. Pure. */

import { escapeText } from '../../src/admin/ctl/bench/svg-plot.ts';
import { grouped, spread } from '../harness/results.ts';
import { aligned, showNumber } from '../harness/sample.ts';

/** One figure from one run. */
export interface Sample {
	readonly system: string;
	readonly rtt: number;
	/** The members that the clients use. */
	readonly at: 'leader' | 'follower' | 'all';
	readonly title: string;
	readonly milliseconds: number;
}

interface Row extends Pick<Sample, 'rtt' | 'at' | 'title'> {
	/** The value of each run, for each system. */
	readonly values: readonly (readonly number[])[];
}

const ORDER = ['leader', 'follower', 'all'];
const COLORS = ['#8a8f98', '#1f6feb', '#2da44e', '#bf8700', '#8250df'];
const CHART = { width: 720, label: 250, bars: 400, bar: 12, gap: 9, heading: 34 };

export function describeOverview(samples: readonly Sample[], systems: readonly string[]): string {
	const [first = '', ...others] = systems;
	const heading = ['RTT', 'clients at', 'median ms', ...systems.map(nameOf), ...others.map((system) => `${system} / ${first}`)];
	const rows = rowsOf(samples, systems).map(({ rtt, at, title, values }) => {
		const [base = [], ...rest] = values;
		const ratios = rest.map((runs) => showRatios(runs.map((value, run) => value / (base[run] ?? Number.NaN))));
		return [`${rtt} ms`, at, title, ...values.map((runs) => showNumber(median(runs))), ...ratios];
	});
	return aligned([heading, ...rows]);
}

/** Draws one panel for each RTT, and one for the failover. Each panel has its own scale. */
export function drawOverview(samples: readonly Sample[], systems: readonly string[]): string {
	const headingOf = ({ rtt, title }: Row): string =>
		`${title.includes('failover') ? 'Failover' : 'Median latency'} in ms, ${rtt} ms RTT between members`;
	const parts = systems.map((system, i) => {
		const x = 10 + (i * CHART.width) / systems.length;
		return `<rect x="${x}" y="8" width="12" height="12" fill="${COLORS[i % COLORS.length]}"/><text x="${x + 17}" y="18">${escapeText(nameOf(system))}</text>`;
	});
	let y = 24;
	for (const [heading, rows] of grouped(rowsOf(samples, systems), headingOf)) {
		const longest = Math.max(...rows.flatMap(({ values }) => values.map(median)).filter(Number.isFinite));
		y += CHART.heading;
		parts.push(`<text x="10" y="${y - 10}" font-weight="bold">${heading}</text>`);
		for (const { at, title, values } of rows) {
			const label = at === 'all' ? title : `${title} at ${at === 'leader' ? 'the leader' : 'a follower'}`;
			parts.push(`<text x="${CHART.label - 8}" y="${y + (values.length * CHART.bar) / 2 + 4}" text-anchor="end">${escapeText(label)}</text>`);
			for (const [i, value] of values.map(median).entries()) {
				const width = Math.round(Math.min(1, value / longest) * CHART.bars);
				parts.push(`<rect x="${CHART.label}" y="${y}" width="${width}" height="${CHART.bar - 1}" fill="${COLORS[i % COLORS.length]}"/>`);
				parts.push(`<text x="${CHART.label + width + 4}" y="${y + CHART.bar - 2}" font-size="10">${showNumber(value)}</text>`);
				y += CHART.bar;
			}
			y += CHART.gap;
		}
	}
	const size = `width="${CHART.width}" height="${y}"`;
	return `<svg xmlns="http://www.w3.org/2000/svg" ${size} font-family="sans-serif" font-size="12"><title>Median latency in milliseconds</title>\n<rect ${size} fill="white"/>\n${parts.join('\n')}\n</svg>\n`;
}

function nameOf(system: string): string {
	return system === 'etcd' ? system : `quorate (${system})`;
}

function rowsOf(samples: readonly Sample[], systems: readonly string[]): readonly Row[] {
	const groups = grouped(samples, ({ rtt, at, title }) => `${rtt} ${at} ${title}`);
	const rows = groups.flatMap(([, group]): Row[] => {
		const values = systems.map((name) => group.filter(({ system }) => system === name).map(({ milliseconds }) => milliseconds));
		return group.slice(0, 1).map(({ rtt, at, title }) => ({ rtt, at, title, values }));
	});
	const isLast = ({ title }: Row): number => Number(title.includes('failover'));
	return rows.sort((a, b) => isLast(a) - isLast(b) || a.rtt - b.rtt || ORDER.indexOf(a.at) - ORDER.indexOf(b.at));
}

/** The median ratio, with the range over the runs if there are several. */
function showRatios(ratios: readonly number[]): string {
	const range = ratios.length > 1 ? ` (${Math.min(...ratios).toFixed(2)}-${Math.max(...ratios).toFixed(2)})` : '';
	return `${median(ratios).toFixed(2)}${range}`;
}

function median(values: readonly number[]): number {
	return spread(values).median;
}
