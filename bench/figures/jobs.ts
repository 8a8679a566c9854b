/** Renders the recorded sweep of `load jobs` as a section of the performance page, and as a chart of each job's ratio to etcd. Pure. */
import { escapeText, logarithmicTicks, standalone } from '../../src/admin/ctl/bench/svg-plot.ts';
import { showNumber } from '../harness/sample.ts';
import { geometricMean, groupsOf, medianRatio, rankedJobs } from '../jobs/ranking.ts';
import { COMPARED } from '../runner/systems.ts';
import { describeSource, type RecordedCase, table } from './tables.ts';

const TITLE = "The time of each job divided by etcd's time; left of 1 is faster";
const PLACEMENTS = ['own', 'single'] as const;
/** In pixels. The jobs fill two columns, each with its names on the left and its scale on the right. */
const LAYOUT = { width: 880, column: 440, names: 170, scale: 250, top: 64, row: 13 };

export function jobsLines(runs: RecordedCase): readonly string[] {
	const rows = groupsOf(rankedJobs(runs, COMPARED)).flatMap(([group, jobs]) =>
		PLACEMENTS.map((system, i) => {
			const ratios = jobs.map((job) => ratioOf(runs, job, system));
			const slower = ratios.filter((ratio) => ratio > 1);
			return [i === 0 ? `${jobs.length} ${group}` : '', `\`${system}\``, `**${showNumber(geometricMean(ratios))}**`, String(slower.length)];
		}),
	);
	return [
		'',
		'## Every job',
		'',
		`![${TITLE}](../images/jobs.svg)`,
		'',
		...table(['Jobs', 'Placement', "Geometric mean of the ratios to etcd's time", 'Jobs that are slower than etcd'], rows),
		'',
		'Each ratio is the median of five runs. The v2 jobs compare with etcd 3.4. The [benchmarks](../../bench/jobs/README.md) describe the jobs.',
		'',
		`${describeSource(runs)}.`,
	];
}

export function jobsChart(runs: RecordedCase): string {
	const jobs = rankedJobs(runs, COMPARED);
	const rowCount = Math.ceil(jobs.length / 2);
	const ticks = logarithmicTicks([0.5, 2, ...jobs.flatMap((job) => PLACEMENTS.map((system) => ratioOf(runs, job, system)))], String);
	const logarithms = ticks.map(({ at }) => Math.log(at));
	const low = Math.min(...logarithms);
	const high = Math.max(...logarithms);
	const bottom = LAYOUT.top + rowCount * LAYOUT.row;

	const columns = [jobs.slice(0, rowCount), jobs.slice(rowCount)].flatMap((names, column) => {
		const left = column * LAYOUT.column + LAYOUT.names;
		const xOf = (ratio: number): number => Math.round(left + ((Math.log(ratio) - low) / (high - low)) * LAYOUT.scale);
		const grid = ticks.flatMap(({ at, text }) => [
			`<line ${at === 1 ? 'stroke="black"' : 'class="grid"'} x1="${xOf(at)}" x2="${xOf(at)}" y1="${LAYOUT.top - 8}" y2="${bottom}"/>`,
			`<text text-anchor="middle" x="${xOf(at)}" y="${LAYOUT.top - 12}">${text}</text>`,
		]);
		const rows = names.map((job, row) => {
			const y = LAYOUT.top + row * LAYOUT.row;
			const name = `<text text-anchor="end" x="${left - 8}" y="${y + 4}">${escapeText(job)}</text>`;
			const guide = `<line class="grid d2" x1="${left}" x2="${left + LAYOUT.scale}" y1="${y}" y2="${y}"/>`;
			return name + guide + PLACEMENTS.map((system, i) => markOf(i, xOf(ratioOf(runs, job, system)), y)).join('');
		});
		return [...grid, ...rows];
	});
	const legend = PLACEMENTS.map((system, i) => `${markOf(i, 16 + i * 70, 30)}<text x="${26 + i * 70}" y="34">${system}</text>`);
	const parts = [`<text class="title" x="10" y="16">${escapeText(TITLE)}</text>`, ...legend, ...columns];
	return standalone(
		`<svg viewBox="0 0 ${LAYOUT.width} ${bottom + 8}" role="img" aria-label="${escapeText(TITLE)}">${parts.join('\n')}</svg>`,
		LAYOUT.width,
	);
}

/** The placements differ in shape as well as in color. */
function markOf(placement: number, x: number, y: number): string {
	const shape = placement === 0 ? `circle cx="${x}" cy="${y}" r="3.5"` : `path d="M${x - 3} ${y - 3}l6 6m0 -6l-6 6"`;
	return `<${shape} class="line c${placement}"/>`;
}

function ratioOf(runs: RecordedCase, step: string, system: string): number {
	return medianRatio(runs, { step, system, figure: 'time' }, 'etcd');
}
