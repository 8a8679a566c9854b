/** Renders the suite's results as Markdown: the tables of docs/reference/performance.md and the headline figures of the README. */
import { isDeepStrictEqual } from 'node:util';
import { ratiosOf, type Series, samplesOf, spread, valuesOf } from '../harness/results.ts';
import { FIGURES, type Figure, showNumber } from '../harness/sample.ts';
import type { Sample } from '../overview/report.ts';
import { judge } from '../suite/bounds.ts';
import { CASES, type Case, type Step } from '../suite/cases.ts';
import { errorCount, RESULTS, type Results } from '../suite/results.ts';

const PLACEMENTS = ['own', 'single'] as const;
const COMPARED = ['etcd', ...PLACEMENTS] as const;
const HEADLINES = [
	{ label: 'Put at a follower, 20 ms between members', rtt: 20, at: 'follower', title: 'put' },
	{ label: 'Linearizable get at a follower, 20 ms', rtt: 20, at: 'follower', title: 'linearizable get' },
	{ label: 'Put at the leader, 20 ms', rtt: 20, at: 'leader', title: 'put' },
	{ label: 'Put at the leader, 2 ms', rtt: 2, at: 'leader', title: 'put' },
	{ label: 'Pause after the leader is killed', rtt: 2, at: 'follower', title: 'failover pause' },
] as const;
const LOAD_DESCRIPTIONS: Readonly<Record<string, string>> = {
	'mix@full': 'the Kubernetes mix at full load',
	'put@1': 'one writer',
	'put@1+watch': 'one writer and a watcher',
	'put@100': '100 writers',
};

export function sourceLines({ machine, versions, seed, scale, samples, failures }: Results): readonly string[] {
	const { cores, cpu, memoryGiB, kernel, filesystem, node, commit, isDirty } = machine;
	const others = [
		`etcd ${versions.etcd}`,
		...(versions.kubeApiserver === null ? [] : [`kube-apiserver ${versions.kubeApiserver}`]),
		...(versions.baseline === null ? [] : [`the baseline for regressions is quorate ${versions.baseline} with \`--placement single\``]),
	];
	return [
		`* Commit ${commit}${isDirty ? ' with changes' : ''}; ${others.join('; ')}.`,
		`* ${cores} cores (${cpu}), ${memoryGiB} GiB of memory, Linux ${kernel}, ${filesystem}, Node ${node}.`,
		`* Runs: ${new Set(samples.map(({ run }) => run)).size}, seed ${seed}. The raw results are in [${RESULTS}](../../${RESULTS}).`,
		...(scale === 1 ? [] : [`* **A trial: all times were multiplied by ${scale}, so the figures are not meaningful.**`]),
		...failures.map((failure) => `* **Failed:** ${failure}`),
	];
}

/** Returns a section for each case that is compared with etcd. */
export function caseSections(results: Results): readonly string[] {
	return CASES.filter(({ systems }) => systems.includes('etcd')).flatMap((each) => {
		const rows = each.steps.flatMap((step) => stepRows(results, each, step));
		const head = ['Workload (warm-up + measured time)', 'Metric', 'etcd', '`own`', '`single`', '`own` / etcd', '`single` / etcd'];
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

function figuresOf({ load, during }: Step): readonly Figure[] {
	if (during !== undefined) {
		return [during === 'kill-leader' ? 'longestGap' : 'ready'];
	}
	if (load.startsWith('mix')) {
		const pace: Figure = load.endsWith('/s') ? 'writeP50' : 'throughput';
		return [pace, 'writeP99', 'getP99', 'eventP50', 'eventP99', 'list', 'cpu', 'memory'];
	}
	return ['throughput', 'writeP99', 'getP99', 'cpu', 'written'];
}

function stepRows(results: Results, each: Case, step: Step): readonly (readonly string[])[] {
	const name = `${each.name}/${step.name}`;
	const rows = figuresOf(step).flatMap((figure) => {
		const of = (system: Series['system']): Series => ({ step: name, system, figure });
		const values = COMPARED.map((system) => valuesOf(results, of(system)));
		const medians = values.map((runs) => (runs.length === 0 ? '' : showNumber(spread(runs).median)));
		const ratios = PLACEMENTS.map((system) => withSpread(ratiosOf(results, of(system), of('etcd'))));
		return values.flat().length === 0 ? [] : [[FIGURES[figure].join(', '), ...medians, ...ratios]];
	});
	const samples = COMPARED.map((system) => samplesOf(results, { step: name, system }));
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

/** Projects the throughput limit that the busiest thread sets when every thread has its own core. */
export function projectionTable(results: Results): readonly string[] {
	const rows = judge(results)
		.filter(({ of }) => of.figure === 'busiestThread')
		.map(({ of, to, values }) => {
			const busiest = spread(valuesOf(results, of)).median;
			const samples = samplesOf(results, of);
			const names = new Set(samples.map(({ threads }) => threads[0]?.name));
			const single = to === null ? [] : valuesOf(results, to);
			const cells = [showNumber(busiest), showNumber(spread(single).median), withSpread(values), (1e6 / busiest).toFixed(0)];
			return [`\`${samples[0]?.load}\``, [...names].join(' or '), ...cells];
		});
	const head = ['Workload', 'Busiest thread of `own`', 'Thread CPU, us', 'Total CPU of `single`, us', 'Thread / total', 'Projected limit, /s'];
	return rows.length === 0 ? [] : table(head, rows);
}

/** Returns the README's table of median latencies from a run of the overview. */
export function headlineRows(samples: readonly Sample[]): readonly string[] {
	const rows = HEADLINES.map(({ label, ...wanted }) => [
		label,
		...COMPARED.map((system) => {
			const runs = samples.filter(({ rtt, at, title, ...sample }) => sample.system === system && isDeepStrictEqual({ rtt, at, title }, wanted));
			return runs.length === 0 ? '' : showNumber(spread(runs.map(({ milliseconds }) => milliseconds)).median);
		}),
	]);
	return table(['Median, in milliseconds', 'etcd 3.7', 'quorate, `own`', 'quorate, `single`'], rows);
}

function withSpread(values: readonly number[]): string {
	const { min, median, max } = spread(values);
	return values.length === 0 ? '' : `**${showNumber(median)}** (${showNumber(min)} to ${showNumber(max)})`;
}

function table(head: readonly string[], rows: readonly (readonly string[])[]): readonly string[] {
	const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
	return [line(head), `|${'---|'.repeat(head.length)}`, ...rows.map(line)];
}
