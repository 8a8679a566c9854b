/** Ranks the jobs by their ratios to a reference system, and computes the geometric means. Pure. */
import { grouped, ratiosOf, type Samples, type Series, spread, valuesOf } from '../harness/results.ts';
import { aligned, showNumber, sum } from '../harness/sample.ts';

/** The first system is the reference. */
export function rankingOf(results: Samples, systems: readonly string[]): string {
	const [reference = '', ...others] = systems;
	const jobs = rankedJobs(results, systems);
	const meansOf = (steps: readonly string[]): readonly string[] =>
		(['time', 'cpuTime'] as const).flatMap((figure) =>
			others.map((system) => showNumber(geometricMean(steps.map((step) => medianRatio(results, { step, system, figure }, reference))))),
		);
	const timesOf = (step: string): readonly string[] =>
		systems.map((system) => showNumber(spread(valuesOf(results, { step, system, figure: 'time' })).median));
	const means = others.length === 0 ? [] : groupsOf(jobs).map(([group, steps]) => [`geometric mean of ${steps.length} ${group}`, ...meansOf(steps)]);
	const heading = [`ratios to ${reference}`, ...others, ...others.map((system) => `CPU ${system}`), ...systems.map((system) => `ms ${system}`)];
	return aligned([heading, ...jobs.map((step) => [step, ...meansOf([step]), ...timesOf(step)]), [], ...means]);
}

/** Worst first. A job's rank is the highest median ratio of any other system's time to that of the first system. */
export function rankedJobs(results: Samples, [reference = '', ...others]: readonly string[]): readonly string[] {
	const worst = (step: string): number => Math.max(0, ...others.map((system) => medianRatio(results, { step, system, figure: 'time' }, reference)));
	const jobs = [...new Set(results.samples.map(({ step }) => step))];
	const ranks = jobs.map((job) => ({ job, ratio: worst(job) }));
	return ranks.sort((a, b) => b.ratio - a.ratio).map(({ job }) => job);
}

/** The v2 jobs come first, as a group of their own, because they compare with another version of etcd. */
export function groupsOf(jobs: readonly string[]): readonly (readonly [string, readonly string[]])[] {
	const groups = grouped(jobs, (job) => (job.startsWith('v2-') ? 'v2 jobs' : 'other jobs'));
	return groups.toSorted(([a], [b]) => b.localeCompare(a));
}

export function medianRatio(results: Samples, series: Series, reference: string): number {
	return spread(ratiosOf(results, series, { ...series, system: reference })).median;
}

export function geometricMean(values: readonly number[]): number {
	return Math.exp(sum(values.map(Math.log)) / values.length);
}
