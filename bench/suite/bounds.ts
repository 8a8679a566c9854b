/** Defines the bounds that the suite's figures should meet, and checks the results against them. */
import { ratiosOf, type Series, samplesOf, spread, valuesOf } from '../harness/results.ts';
import { FIGURES, type Figure, showNumber } from '../harness/sample.ts';
import type { SystemName } from './cases.ts';
import { errorCount, type Results } from './results.ts';

export interface Bound {
	readonly of: Series;
	/** The series that `of` is divided by, or null for an absolute bound. */
	readonly to: Series | null;
	/** A lower limit for throughput, an upper limit for every other figure. */
	readonly limit: number;
}

export interface Verdict extends Bound {
	/** One value per run. */
	readonly values: readonly number[];
	readonly median: number;
	readonly errors: number;
	readonly isMet: boolean;
}

type Limits = Readonly<Partial<Record<Figure, number>>>;

function againstEtcd(system: SystemName, step: string, limits: Limits): readonly Bound[] {
	return (Object.entries(limits) as [Figure, number][]).map(([figure, limit]) => ({
		of: { step, system, figure },
		to: { step, system: 'etcd', figure },
		limit,
	}));
}

function busiestThread(step: string, singleStep: string, limit: number): Bound {
	return { of: { step, system: 'own', figure: 'busiestThread' }, to: { step: singleStep, system: 'single', figure: 'cpu' }, limit };
}

const SINGLE_WRITER = { throughput: 1, writeP99: 1.2, written: 1.5 };
const THIRD = { writeP50: 1, eventP50: 1, writeP99: 0.5, eventP99: 0.5, cpu: 1 };
const LIGHT = { writeP50: 1.2, writeP99: 1.2 };
const MIXES = ['mix-one/third', 'mix-one/full', 'mix-three/third', 'mix-three/full'];

const OWN: readonly Bound[] = [
	...againstEtcd('own', 'one/put-1', SINGLE_WRITER),
	...againstEtcd('own', 'one/put-1-watch', SINGLE_WRITER),
	...againstEtcd('own', 'three/put-1', { throughput: 0.8, writeP99: 1.3, written: 1.5 }),
	...againstEtcd('own', 'one/put-100', { throughput: 1.5 }),
	...againstEtcd('own', 'three/put-100', { throughput: 1.3 }),
	...againstEtcd('own', 'mix-one/third', THIRD),
	...againstEtcd('own', 'mix-three/third', THIRD),
	...againstEtcd('own', 'start/later', LIGHT),
	...againstEtcd('own', 'mix-one/full', { throughput: 1.8 }),
	...againstEtcd('own', 'mix-three/full', { throughput: 1.5 }),
	...MIXES.flatMap((step) => againstEtcd('own', step, { list: 1.2 })),
	...againstEtcd('own', 'mix-one/kube', { ready: 1 }),
];

export const BOUNDS: readonly Bound[] = [
	...OWN,
	busiestThread('workers/put', 'workers/put', 0.4),
	busiestThread('workers-mix/full', 'mix-one/full', 0.4),
	busiestThread('workers/get', 'workers/get', 0.15),
	...againstEtcd('single', 'start/later', LIGHT),
	...MIXES.flatMap((step) => againstEtcd('single', step, { list: 1.2 })),
	...OWN.map(
		({ of }): Bound => ({ of: { ...of, system: 'single' }, to: { ...of, system: 'baseline' }, limit: of.figure === 'throughput' ? 0.9 : 1.1 }),
	),
];

/** Skips bounds whose figures were not measured. A bound is missed if any request failed. */
export function judge(results: Results): readonly Verdict[] {
	return BOUNDS.flatMap((bound) => {
		const { of, to, limit } = bound;
		const values = to === null ? valuesOf(results, of) : ratiosOf(results, of, to);
		const { median } = spread(values);
		const errors = errorCount(samplesOf(results, of));
		const isMet = errors === 0 && (of.figure === 'throughput' ? median >= limit : median <= limit);
		return values.length === 0 ? [] : [{ ...bound, values, median, errors, isMet }];
	});
}

/** Returns the table cells: step, figure, systems compared, values per run, median, bound and outcome. */
export function cellsOf({ of, to, limit, values, median, errors, isMet }: Verdict): readonly string[] {
	const [label, unit] = FIGURES[of.figure];
	return [
		of.step,
		to === null ? `${label}, ${unit}` : label,
		to === null ? of.system : `${of.system} / ${to.figure === of.figure ? '' : 'total CPU of '}${to.system}`,
		values.map(showNumber).join(' '),
		showNumber(median),
		`${of.figure === 'throughput' ? 'at least' : 'at most'} ${limit}`,
		`${isMet ? 'met' : 'missed'}${errors === 0 ? '' : `, ${errors} errors`}`,
	];
}
