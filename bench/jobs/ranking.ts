/** Ranks the jobs by their ratios to a reference system, and computes the geometric means. Pure. */
import { ratiosOf, type Samples, spread, valuesOf } from '../harness/results.ts';
import { aligned, type Figure, showNumber, sum } from '../harness/sample.ts';

const GROUPS = { 'v2 jobs': (job: string) => job.startsWith('v2-'), 'other jobs': (job: string) => !job.startsWith('v2-') };

/** The first system is the reference. A job's rank is the highest median ratio of any other system's time to that of the reference. */
export function rankingOf(results: Samples, systems: readonly string[]): string {
	const [reference = '', ...others] = systems;
	const ratio = (step: string, system: string, figure: Figure): number =>
		spread(ratiosOf(results, { step, system, figure }, { step, system: reference, figure })).median;
	const worst = (step: string): number => Math.max(0, ...others.map((system) => ratio(step, system, 'time')));
	const jobs = [...new Set(results.samples.map(({ step }) => step))].sort((a, b) => worst(b) - worst(a));
	const meansOf = (steps: readonly string[]): readonly string[] =>
		(['time', 'cpuTime'] as const).flatMap((figure) =>
			others.map((system) => showNumber(geometricMean(steps.map((step) => ratio(step, system, figure))))),
		);
	const timesOf = (step: string): readonly string[] =>
		systems.map((system) => showNumber(spread(valuesOf(results, { step, system, figure: 'time' })).median));
	const means = Object.entries(GROUPS).flatMap(([group, includes]) => {
		const steps = jobs.filter(includes);
		return steps.length === 0 || others.length === 0 ? [] : [[`geometric mean of ${steps.length} ${group}`, ...meansOf(steps)]];
	});
	const heading = [`ratios to ${reference}`, ...others, ...others.map((system) => `CPU ${system}`), ...systems.map((system) => `ms ${system}`)];
	return aligned([heading, ...jobs.map((step) => [step, ...meansOf([step]), ...timesOf(step)]), [], ...means]);
}

function geometricMean(values: readonly number[]): number {
	return Math.exp(sum(values.map(Math.log)) / values.length);
}
