/** Renders the suite's results as Markdown: the tables of docs/reference/performance.md. */
import type { Machine } from '../harness/machine.ts';
import { ratiosOf, type Series, samplesOf, spread, valuesOf } from '../harness/results.ts';
import { FIGURES, type Figure, showNumber } from '../harness/sample.ts';
import { CASES, type Case, figuresOf, type Step } from '../suite/cases.ts';
import { errorCount, RESULTS, type Recorded, type Results } from '../suite/results.ts';

const PLACEMENTS = ['own', 'single'] as const;
export const COMPARED = ['etcd', ...PLACEMENTS] as const;
const COLUMNS = ['Metric', 'etcd', '`own`', '`single`', '`own` / etcd', '`single` / etcd'];
const SUMMARY = [
	{ label: 'The Kubernetes mix at full load, three members', step: 'mix-three/full', figure: 'throughput' },
	{ label: "The mix at a third of etcd's peak, three members", step: 'mix-three/third', figure: 'writeP50' },
	{ label: 'The mix at full load, one member', step: 'mix-one/full', figure: 'memory' },
	{ label: '100 readers, one member', step: 'values/get', figure: 'throughput' },
	{ label: '100 writers, one member', step: 'one/put-100', figure: 'throughput' },
	{ label: '100 writers, three members', step: 'three/put-100', figure: 'throughput' },
	{ label: '1 writer, three members', step: 'three/put-1', figure: 'throughput' },
	{ label: 'SIGKILL of the leader', step: 'fail-over/kill', figure: 'longestGap' },
	{ label: 'The mix in the 10 s after a restart of all three members', step: 'start/first', figure: 'writeP50' },
	{ label: 'Puts in the 10 s after a restart, one member with idle CPU', step: 'start-idle/first', figure: 'writeP50' },
] as const;
/** Each projected step of `own`, and the step in which `single` has the same load. */
const PROJECTED = { 'workers/put': 'workers/put', 'workers-mix/full': 'mix-one/full', 'workers/get': 'workers/get' };
const LOAD_DESCRIPTIONS: Readonly<Record<string, string>> = {
	'mix@full': 'the Kubernetes mix at full load',
	'put@1': 'one writer',
	'put@1+watch': 'one writer and a watcher',
	'put@100': '100 writers',
};

export function summaryLines(results: Results): readonly string[] {
	const rows = summaryOf(results).map(({ label, step, figure }) => [label, FIGURES[figure].join(', '), ...figureCells(results, step, figure)]);
	return [
		`Measured on commit ${commitOf(results.machine)}. **The members and the load generator shared ${results.machine.cores} cores.**`,
		'',
		...table(['Workload', ...COLUMNS], rows),
		'',
		'The tables show the medians of the runs. Ratios are computed per run and shown as **median** (minimum to maximum).',
		'A ratio above 1 is better for throughput, and a ratio below 1 is better for everything else.',
		'If the range includes 1, the difference is not significant.',
	];
}

function summaryOf(results: Results): readonly (typeof SUMMARY)[number][] {
	return SUMMARY.filter(({ step, figure }) => isMeasured(results, step, figure));
}

export function commitOf({ commit, isDirty }: Machine): string {
	return isDirty ? `${commit} with changes` : commit;
}

export function sourceLines({ machine, versions, seed, scale, samples, failures }: Results): readonly string[] {
	const { cores, cpu, memoryGiB, kernel, filesystem, node } = machine;
	const others = [
		`etcd ${versions.etcd}`,
		...(versions.kubeApiserver === null ? [] : [`kube-apiserver ${versions.kubeApiserver}`]),
		...(versions.baseline === null ? [] : [`the baseline for regressions is quorate ${versions.baseline}`]),
	];
	return [
		`* Commit ${commitOf(machine)}; ${others.join('; ')}.`,
		`* ${cores} cores (${cpu}), ${memoryGiB} GiB of memory, Linux ${kernel}, ${filesystem}, Node ${node}.`,
		`* The load average at the start was ${machine.loadBefore}.`,
		`* Runs: ${new Set(samples.map(({ run }) => run)).size}, seed ${seed}. The raw results are in [${RESULTS}](../../${RESULTS}).`,
		...(scale === 1 ? [] : [`* **A trial: all times were multiplied by ${scale}, so the figures are not meaningful.**`]),
		...failures.map((failure) => `* **Failed:** ${failure}`),
	];
}

/** Returns a section for each case that is compared with etcd. */
export function caseSections(results: Results): readonly string[] {
	return CASES.filter(({ systems }) => systems.includes('etcd')).flatMap((each) => {
		const rows = each.steps.flatMap((step) => stepRows(results, each, step));
		const head = ['Workload (warm-up + measured time)', ...COLUMNS];
		return rows.length === 0 ? [] : ['', `## ${each.title}`, '', warmUpOf(each), '', ...table(head, rows)];
	});
}

function warmUpOf({ warmUp, steps }: Case): string {
	if (warmUp === null || steps[0]?.before === 'restart') {
		return 'Each run starts new processes.';
	}
	const loads = Object.entries(warmUp).map(([load, seconds]) => `${seconds} s with ${LOAD_DESCRIPTIONS[load] ?? load}`);
	return `Warm-up before the first run: ${loads.join(', then ')}.`;
}

function stepRows(results: Results, each: Case, step: Step): readonly (readonly string[])[] {
	const name = `${each.name}/${step.name}`;
	const measured = figuresOf(step).filter((figure) => isMeasured(results, name, figure));
	const rows = measured.map((figure) => [FIGURES[figure].join(', '), ...figureCells(results, name, figure)]);
	const samples = COMPARED.map((system) => samplesOf(results, { step: name, system }));
	const busy = samples.map(busyCell);
	if (step.during === undefined && busy.some((cell) => cell !== '')) {
		rows.push(['machine busy, %', ...busy, '', '']);
	}
	const lists = samples.map((runs) => runs.flatMap((run) => run.lists));
	const counts = {
		'failed requests (total of all runs)': samples.map(errorCount),
		'unfinished lists (total of all runs)': lists.map((all) => all.filter(({ outcome }) => outcome !== 'complete').length),
	};
	for (const [label, each] of Object.entries(counts)) {
		if (each.some((count) => count > 0)) {
			rows.push([label, ...each.map(String), '', '']);
		}
	}
	const rate = showNumber(spread(valuesOf(results, { step: name, system: 'etcd', figure: 'throughput' })).median);
	const times = step.during === 'start-kube-apiserver' ? '' : ` (${step.warmup} + ${step.seconds} s)`;
	const title = `${step.title}${step.load.includes('THIRD') ? `: ${rate} per second` : ''}${times}`;
	return rows.map((row, at) => [at === 0 ? title : '', ...row]);
}

function isMeasured(results: Results, step: string, figure: Figure): boolean {
	return COMPARED.some((system) => valuesOf(results, { step, system, figure }).length > 0);
}

/** Returns the median of each system, and the ratio of each placement to etcd. */
function figureCells(results: Results, step: string, figure: Figure): readonly string[] {
	const of = (system: Series['system']): Series => ({ step, system, figure });
	const values = COMPARED.map((system) => valuesOf(results, of(system)));
	const medians = values.map((runs) => (runs.length === 0 ? '' : showNumber(spread(runs).median)));
	return [...medians, ...PLACEMENTS.map((system) => withSpread(ratiosOf(results, of(system), of('etcd'))))];
}

function busyCell(runs: readonly Recorded[]): string {
	const recorded = runs.flatMap(({ busyPercent }) => busyPercent ?? []);
	return recorded.length === 0 ? '' : spread(recorded).median.toFixed(0);
}

/** Projects the throughput limit that the busiest thread sets when every thread has its own core. */
export function projectionTable(results: Results): readonly string[] {
	const rows = Object.entries(PROJECTED).flatMap(([step, singleStep]) => {
		const of: Series = { step, system: 'own', figure: 'busiestThread' };
		const to: Series = { step: singleStep, system: 'single', figure: 'cpu' };
		const values = ratiosOf(results, of, to);
		const busiest = spread(valuesOf(results, of)).median;
		const samples = samplesOf(results, of);
		const names = new Set(samples.map(({ threads }) => threads[0]?.name));
		const single = valuesOf(results, to);
		const cells = [showNumber(busiest), showNumber(spread(single).median), withSpread(values), (1e6 / busiest).toFixed(0)];
		return values.length === 0 ? [] : [[`\`${samples[0]?.load}\``, [...names].join(' or '), ...cells]];
	});
	const head = ['Workload', 'Busiest thread of `own`', 'Thread CPU, us', 'Total CPU of `single`, us', 'Thread / total', 'Projected limit, /s'];
	return rows.length === 0 ? [] : table(head, rows);
}

function withSpread(values: readonly number[]): string {
	const { min, median, max } = spread(values);
	return values.length === 0 ? '' : `**${showNumber(median)}** (${showNumber(min)} to ${showNumber(max)})`;
}

export function table(head: readonly string[], rows: readonly (readonly string[])[]): readonly string[] {
	const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
	return [line(head), `|${'---|'.repeat(head.length)}`, ...rows.map(line)];
}
