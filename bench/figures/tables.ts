/** Renders the recorded cases of `bench -- conditions` as the tables of the README and the performance page, and as that page's chart. Pure. */
import type { CaseName } from '../conditions/cases.ts';
import type { Machine } from '../harness/machine.ts';
import { grouped, type Measurement, ratiosOf, type Samples, samplesOf, spread, valuesOf } from '../harness/results.ts';
import { FIGURES, type Figure, showNumber, sum } from '../harness/sample.ts';
import { drawBars } from '../latency/report.ts';
import { COMPARED } from '../runner/systems.ts';
import { type Row, SECTIONS } from './rows.ts';

export interface RecordedCase extends Samples {
	readonly name: CaseName | 'jobs';
	readonly machine: Machine;
	/** etcd's version. */
	readonly etcd: string;
}

export const PAGE = 'docs/reference/performance.md';
/** The systems are similar if no run differs by this factor. Otherwise, all runs must agree about which is better. */
const SIMILAR_FACTOR = 1.1;
const CHARTED = [
	{ step: 'distance/leader-put', figure: 'writeP50', label: 'put at the leader' },
	{ step: 'distance/leader-renew', figure: 'getP50', label: 'lease renewal at the leader' },
	{ step: 'distance/follower-put', figure: 'writeP50', label: 'put at a follower' },
	{ step: 'distance/follower-get', figure: 'getP50', label: 'linearizable get at a follower' },
] as const;
const CHARTED_PANEL = 'Median latency in ms, 20 ms RTT between members';

/** The README's table. The ratios of `own` to etcd decide whether a row is better or worse. */
export function headlineLines(runs: Samples): readonly string[] {
	const rows = SECTIONS.flatMap(({ title, rows }) =>
		rows.flatMap(({ step, headline }) => {
			if (headline === undefined) {
				return [];
			}
			const [figure, label] = headline;
			const unit = FIGURES[figure][1].replace(/^\w/, ' $&');
			const link = `[${label}](${PAGE}#${title.toLowerCase().replaceAll(' ', '-')})`;
			const medians = ['etcd', 'own'].map((system) => `${showNumber(medianOf(runs, step, figure, system))}${unit}`);
			return [[link, ...medians, verdictOf(runs, step, figure)]];
		}),
	);
	return table(['Measurement', 'etcd', 'quorate', 'quorate is'], rows);
}

export function sectionLines(runs: Samples): readonly string[] {
	const head = ['Conditions', 'Metric', 'etcd', '`own`', '`single`', '`own` / etcd', '`single` / etcd'];
	return SECTIONS.flatMap(({ title, rows }) => {
		const cells = rows.flatMap((row) => cellsOf(runs, row));
		return ['', `## ${title}`, '', ...table(head, cells)];
	});
}

/** Has several items only if the cases were measured on different commits or machines. */
export function sourceLines(cases: readonly RecordedCase[]): readonly string[] {
	const groups = grouped(cases, describeSource);
	return groups.map(([source, group]) => (groups.length === 1 ? `${source}.` : `* ${source}: ${group.map(({ name }) => `\`${name}\``).join(', ')}.`));
}

export function latencyChart(runs: Samples): string {
	const rows = CHARTED.map(({ label, step, figure }) => ({ label, values: COMPARED.map((system) => medianOf(runs, step, figure, system)) }));
	return drawBars([{ heading: CHARTED_PANEL, rows }], COMPARED);
}

export function describeSource({ machine, etcd }: RecordedCase): string {
	return `Measured with commit ${machine.commit}${machine.isDirty ? ' with changes' : ''} and etcd ${etcd}, ${describeHost(machine)}`;
}

export function describeHost({ cores, cpu, memoryGiB, kernel, filesystem, node }: Machine): string {
	return `on ${cores} cores (${cpu}), ${memoryGiB} GiB of memory, Linux ${kernel}, ${filesystem} and Node ${node}`;
}

function cellsOf(runs: Samples, { step, conditions, figures }: Row): readonly (readonly string[])[] {
	const rows = figures.map((figure) => {
		const medians = COMPARED.map((system) => showNumber(medianOf(runs, step, figure, system)));
		const ratios = ['own', 'single'].map((system) => spread(ratiosOf(runs, { step, figure, system }, { step, figure, system: 'etcd' })));
		const shown = ratios.map(({ min, median, max }) => `**${showNumber(median)}** (${showNumber(min)} to ${showNumber(max)})`);
		return [FIGURES[figure].join(', '), ...medians, ...shown];
	});
	const counters = {
		'failed requests in all runs': ({ errors = {} }: Measurement): number => sum(Object.values(errors)),
		'unfinished lists in all runs': ({ lists = [] }: Measurement): number => lists.filter(({ outcome }) => outcome !== 'complete').length,
	};
	for (const [label, count] of Object.entries(counters)) {
		const totals = COMPARED.map((system) => sum(samplesOf(runs, { step, system }).map(count)));
		if (sum(totals) > 0) {
			rows.push([label, ...totals.map(String), '', '']);
		}
	}
	return rows.map((row, i) => [i === 0 ? conditions : '', ...row]);
}

function verdictOf(runs: Samples, step: string, figure: Figure): string {
	const ratios = ratiosOf(runs, { step, figure, system: 'own' }, { step, figure, system: 'etcd' });
	const { min, max } = spread(figure === 'throughput' ? ratios : ratios.map((ratio) => 1 / ratio));
	if (min > 1 / SIMILAR_FACTOR && max < SIMILAR_FACTOR) {
		return 'similar';
	}
	if (min > 1) {
		return '**better**';
	}
	return max < 1 ? '**worse**' : 'too noisy to tell';
}

export function medianOf(runs: Samples, step: string, figure: Figure, system: string): number {
	const values = valuesOf(runs, { step, system, figure });
	if (values.length === 0) {
		throw new Error(`the recorded runs of ${step} on ${system} have no ${figure}: measure that case again`);
	}
	return spread(values).median;
}

export function table(head: readonly string[], rows: readonly (readonly string[])[]): readonly string[] {
	const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
	return [line(head), `|${'---|'.repeat(head.length)}`, ...rows.map(line)];
}
