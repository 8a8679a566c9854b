/** Defines the settings that `npm run bench -- sweep` tries and one load per bottleneck, and ranks the settings by their results. Pure. */
import { spread } from '../harness/results.ts';
import { FIGURES, type Figure, type Sample, showNumber } from '../harness/sample.ts';

export interface Candidate {
	/** A value of --placement. */
	readonly placement: string;
	readonly apiWorkers: number;
	readonly watchWorkers: number;
}

/** One run of one load with one candidate. */
export interface SweepRun extends Pick<Sample, 'load' | 'figures' | 'errors' | 'threads'> {
	readonly candidate: string;
}

export interface Verdict {
	readonly candidate: string;
	/** The geometric mean, over all loads, of the cost relative to the best candidate. A candidate that is best at every load scores 1. */
	readonly score: number;
}

export const BOTTLENECKS: Readonly<Record<string, string>> = {
	'put@100': 'writes: the store, Raft and the WAL',
	'put@1': 'a single request: wake-ups between threads',
	'get@100': 'reads: decoding, reading and encoding on the API workers',
	'fan-out@100/s': 'events to 300 watchers: the watch workers',
};

/** Does not try more workers than there are cores, because the workers would compete for them. */
export function candidatesFor(cores: number): readonly Candidate[] {
	const workerCounts = [2, 4, 8].filter((count) => count <= cores);
	return [
		...['single', 'raft+log+peer+store,watch+api', 'raft+log+peer,store,watch+api', 'own'].map((placement) => ({
			placement,
			apiWorkers: 1,
			watchWorkers: 1,
		})),
		...workerCounts.flatMap((apiWorkers) => [1, apiWorkers].map((watchWorkers) => ({ placement: 'own', apiWorkers, watchWorkers }))),
	];
}

/** Returns the candidate in the syntax of `npm run bench -- load --system`. */
export function nameOf({ placement, apiWorkers, watchWorkers }: Candidate): string {
	return `${placement} --api-workers ${apiWorkers} --watch-workers ${watchWorkers}`;
}

/** Loads with one client or a constant rate are ranked by latency (event latency, if there are watchers), and all others by throughput. */
function figureOf({ load, figures }: SweepRun): Figure {
	const isByLatency = /@1(\+|$)|\/s/.test(load);
	return (isByLatency ? (['eventP50', 'writeP50', 'getP50'] as const).find((figure) => figure in figures) : undefined) ?? 'throughput';
}

function measuredBy(run: SweepRun): number {
	return run.figures[figureOf(run)] ?? Number.NaN;
}

function costOf(run: SweepRun): number {
	return figureOf(run) === 'throughput' ? 1 / measuredBy(run) : measuredBy(run);
}

/** Ranks the candidates, best first. A candidate with failed requests is excluded. */
export function judge(runs: readonly SweepRun[]): readonly Verdict[] {
	const failed = new Set(runs.filter(({ errors }) => Object.keys(errors).length > 0).map(({ candidate }) => candidate));
	const good = runs.filter(({ candidate }) => !failed.has(candidate));
	const loads = [...new Set(good.map(({ load }) => load))];
	const names = [...new Set(good.map(({ candidate }) => candidate))];
	const medians = loads.map((load) =>
		names.map((name) => spread(good.filter((run) => run.load === load && run.candidate === name).map(costOf)).median),
	);
	const verdicts = names.map((candidate, at) => {
		const logs = medians.map((costs) => Math.log((costs[at] ?? Number.NaN) / Math.min(...costs)));
		return { candidate, score: Math.exp(logs.reduce((a, b) => a + b, 0) / logs.length) };
	});
	return verdicts.sort((a, b) => a.score - b.score);
}

/** Returns the ranking for one load, best first: score, name, figure, and the thread that would be the bottleneck with one core per thread. */
export function rankingOf(runs: readonly SweepRun[]): readonly (readonly string[])[] {
	const ranked = judge(runs).map(({ candidate, score }) => {
		const own = runs.filter((run) => run.candidate === candidate);
		const { min, median, max } = spread(own.map(measuredBy));
		const [label, unit] = FIGURES[own[0] === undefined ? 'throughput' : figureOf(own[0])];
		const busiest = spread(own.map(({ figures }) => figures.busiestThread ?? Number.NaN)).median;
		const names = [...new Set(own.map(({ threads }) => threads[0]?.name))].join(' or ');
		const figure = `${label} ${[min, median, max].map(showNumber).join(' / ')} ${unit}`;
		return [score.toFixed(2), candidate, figure, `busiest thread: ${names}, ${showNumber(busiest)} us a request`];
	});
	const out = new Set(runs.map(({ candidate }) => candidate).filter((candidate) => !ranked.some((row) => row[1] === candidate)));
	return [...ranked, ...[...out].map((candidate) => ['OUT', candidate, 'requests failed'])];
}

/** Returns the candidate as the content of a file for --config-file. */
export function configOf({ placement, apiWorkers, watchWorkers }: Candidate, measured: string): string {
	return [`# ${measured}`, `placement: "${placement}"`, `api-workers: ${apiWorkers}`, `watch-workers: ${watchWorkers}`, ''].join('\n');
}
