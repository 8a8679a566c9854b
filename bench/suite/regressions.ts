/** Compares each placement with the same placement of the baseline, run by run. bench/suite/README.md explains the rule. Pure. */
import { grouped, type Measurement, ratiosOf, type Samples, type Series, samplesOf, spread } from '../harness/results.ts';
import { FIGURES, type Figure, showNumber } from '../harness/sample.ts';

export interface Verdict extends Series {
	/** The figure divided by the baseline's, for each run. */
	readonly ratios: readonly number[];
	readonly outcome: 'regression' | 'failed requests' | 'too few runs' | 'noisy' | 'no regression' | 'improvement';
}

const BASELINES = { own: 'old-own', single: 'old-single' };
/** A sign test at about 3 %: five of five runs must agree, seven of eight, nine of eleven, and so on. */
export const RUNS_MIN = 5;
const RUNS_PER_OUTLIER = 3;
/** A run counts as worse or better beyond this factor. */
const TOLERANCE = 1.1;
/** These figures depend on a few events in each run, or on the timing of garbage collections. */
const WIDER_TOLERANCES: Readonly<Partial<Record<Figure, number>>> = {
	writeP99: 1.5,
	getP99: 1.5,
	eventP99: 1.5,
	longestGap: 1.5,
	list: 1.25,
	time: 1.25,
	memory: 1.25,
};

/** Skips the figures that were not measured on both builds. */
export function judge(results: Samples): readonly Verdict[] {
	return grouped(results.samples, ({ step }) => step).flatMap(([step, [first]]) =>
		Object.entries(BASELINES).flatMap(([system, baseline]) =>
			(first?.guarded ?? []).flatMap((figure): Verdict[] => {
				const series = { step, system, figure };
				const ratios = ratiosOf(results, series, { ...series, system: baseline }).filter((ratio) => !Number.isNaN(ratio));
				// The puts during a failover have a short timeout, and may exceed it.
				const hasErrors = figure !== 'longestGap' && samplesOf(results, series).some(hasFailedRequests);
				return ratios.length === 0 ? [] : [{ ...series, ratios, outcome: hasErrors ? 'failed requests' : outcomeOf(figure, ratios) }];
			}),
		),
	);
}

function hasFailedRequests({ errors = {}, lists = [] }: Measurement): boolean {
	return Object.keys(errors).length > 0 || lists.some(({ outcome }) => !['complete', 'unfinished', 'compacted'].includes(outcome));
}

function outcomeOf(figure: Figure, ratios: readonly number[]): Verdict['outcome'] {
	if (ratios.length < RUNS_MIN) {
		return 'too few runs';
	}
	const tolerance = WIDER_TOLERANCES[figure] ?? TOLERANCE;
	const costs = ratios.map((ratio) => (figure === 'throughput' ? 1 / ratio : ratio));
	const needed = costs.length - Math.floor((costs.length - RUNS_MIN) / RUNS_PER_OUTLIER);
	if (costs.filter((cost) => cost > tolerance).length >= needed) {
		return 'regression';
	}
	if (costs.filter((cost) => cost < 1 / tolerance).length >= needed) {
		return 'improvement';
	}
	return spread(costs).median > tolerance ? 'noisy' : 'no regression';
}

export function cellsOf({ step, figure, system, ratios, outcome }: Verdict): readonly string[] {
	return [step, FIGURES[figure][0], `${system} / baseline`, ratios.map(showNumber).join(' '), outcome];
}

/** A selection of runs or cases that is too small for the check does not pass it, but is no error. */
export function conclude(
	results: Samples & { readonly failures: readonly string[] },
	baseline: string,
): { readonly text: string; readonly exitCode: number } {
	const verdicts = judge(results);
	const linesOf = (outcome: Verdict['outcome']): string[] =>
		verdicts.filter((each) => each.outcome === outcome).map((each) => cellsOf(each).join(', '));
	const problems = [...results.failures, ...linesOf('regression'), ...linesOf('failed requests')];
	if (problems.length > 0) {
		return { text: ['The regression check has NOT PASSED:', ...problems].join('\n'), exitCode: 1 };
	}
	if (verdicts.length === 0 || linesOf('too few runs').length > 0) {
		return { text: `The regression check has NOT PASSED: it needs ${RUNS_MIN} runs of each figure, in a case with a baseline.`, exitCode: 0 };
	}
	const summary = `The regression check has passed: none of ${verdicts.length} figures is consistently worse than in ${baseline}.`;
	return { text: [summary, ...linesOf('noisy').map((line) => `${line}: use more --runs to decide`)].join('\n'), exitCode: 0 };
}
