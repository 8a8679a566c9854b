/**
 * Decides which latencies of two runs differ by more than the noise. Three things would make unchanged runs look different:
 *
 * - Neighboring requests are correlated, because they wait for the same fsync or garbage collection. The samples of the test are therefore not the
 *   requests, but the percentiles of a few long batches (the method of batch means).
 * - A comparison has dozens of figures. They share one risk of a false difference (the Bonferroni correction).
 * - Machines drift between runs, which no single run can reveal. The whole confidence interval must therefore lie beyond a margin. That margin
 *   grows if the generator's own CPU time has drifted in the same direction, as it does on a virtual machine with busy neighbors.
 */
import { type Interval, ratioInterval } from './rank-test.ts';
import {
	BATCHES,
	type Comparison,
	type Difference,
	isLimitedByGenerator,
	type MemberResult,
	REQUEST_NAMES,
	type Result,
	type Row,
	rowOf,
} from './result.ts';
import { rounded } from './series.ts';
import { changesOf } from './settings.ts';

/** The measured part of a result. */
export type Measurement = Omit<Result, 'comparison'>;

interface Pair<T> {
	readonly now: T;
	readonly before: T;
}

interface Test {
	readonly percentile: Difference['percentile'];
	/** Null if the runs cannot be judged. */
	readonly risk: number | null;
	/** In milliseconds. */
	readonly floor: number;
	/** The generator's CPU time per request, divided by that of the earlier run. */
	readonly drift: number;
}

const FALSE_DIFFERENCE_RISK = 0.05;
/** The factor by which drift may change a figure. A p99 depends on a few requests, and drifts more. */
const MARGINS = { p50: 1.25, p99: 1.5 } as const;
/** The time to wake up an idle CPU and the state of its caches change by this much, which is a large factor for the fastest requests. */
const MARGIN_MILLISECONDS = 0.3;
/** A change of the cluster, such as TLS, can also cost the generator CPU time. This limits how much of a slowdown that can hide. */
const DRIFT_MAX = 1.5;
const PERCENTILES = ['p50', 'p99'] as const;
/** Batches of less than a second are not independent. */
const SECONDS_MIN = BATCHES;

export function compare(result: Measurement, earlier: Measurement): Comparison {
	const obstacle = obstacleOf(result, 'this run') ?? obstacleOf(earlier, 'the earlier run');
	const figures = REQUEST_NAMES.flatMap((request) =>
		pairMembers(result.members, earlier.members).flatMap((members) => {
			const [now, before] = [rowOf(result.steps[0], members.now, request), rowOf(earlier.steps[0], members.before, request)];
			return now === null || before === null ? [] : PERCENTILES.map((percentile) => ({ rows: { now, before }, percentile }));
		}),
	);
	const risk = obstacle === null ? FALSE_DIFFERENCE_RISK / figures.length : null;
	const changes = changesOf(result, earlier);
	const drift = changes.some(({ kind }) => kind === 'load') ? 1 : driftOf(result, earlier);
	const differences = figures.map(({ rows, percentile }) =>
		differenceOf(rows, { percentile, risk, drift, floor: floorOf([result, earlier], percentile) }),
	);
	const reason = obstacle ?? (differences.every(({ verdict }) => verdict === 'none') ? 'the runs have too few requests of the same kind' : null);
	return { verdict: reason === null ? verdictOf(differences) : 'none', reason, differences, changes };
}

/** Returns why the run cannot be judged, or null. */
function obstacleOf(run: Measurement, title: string): string | null {
	const [step] = run.steps;
	if (isLimitedByGenerator(run)) {
		return `the load generator fell behind in ${title}`;
	}
	if (step === undefined || step.seconds < SECONDS_MIN) {
		return `${title} took less than ${SECONDS_MIN} s, which is too short to estimate the noise`;
	}
	return step.rows.some(({ batches }) => batches === undefined) ? `${title} is from quorate 0.9.0, which did not record the noise` : null;
}

/** Pairs the members that have kept their name and role, and then the others in order. The leader is first, so it is paired with the leader. */
function pairMembers(members: readonly MemberResult[], earlier: readonly MemberResult[]): readonly Pair<MemberResult>[] {
	const isSame = (a: MemberResult, b: MemberResult): boolean => a.name === b.name && a.role === b.role;
	const others = earlier.filter((before) => !members.some((now) => isSame(now, before)));
	return members.flatMap((now) => {
		const before = earlier.find((each) => isSame(now, each)) ?? others.shift();
		return before === undefined ? [] : [{ now, before }];
	});
}

/** Returns the smallest difference that counts. The generator delays a request twice: before it sends it, and before it reads the response. */
function floorOf(runs: readonly Measurement[], percentile: Difference['percentile']): number {
	return MARGIN_MILLISECONDS + 2 * Math.max(...runs.map(({ steps }) => steps[0]?.generator.delays?.[percentile] ?? 0));
}

function driftOf(result: Measurement, earlier: Measurement): number {
	const [now = 0, before = 0] = [result, earlier].map(({ steps }) => steps[0]?.generator.cpuMilliseconds);
	return now > 0 && before > 0 ? Math.min(DRIFT_MAX, Math.max(1 / DRIFT_MAX, now / before)) : 1;
}

function differenceOf({ now, before }: Pair<Row>, test: Test): Difference {
	const { percentile, risk } = test;
	const batchesOf = ({ batches }: Row): readonly number[] => (batches?.[percentile] ?? []).map(latencyOf);
	const interval = risk === null ? null : ratioInterval({ before: batchesOf(before), after: batchesOf(now) }, risk);
	const latencies = { now: latencyOf(now[percentile]), before: latencyOf(before[percentile]) };
	return {
		request: now.request,
		member: now.member,
		earlierMember: before.member,
		percentile,
		earlier: before[percentile],
		now: now[percentile],
		interval: interval === null ? null : { low: rounded(interval.low), high: rounded(interval.high) },
		verdict: interval === null ? 'none' : directionOf(latencies, interval, test),
	};
}

function directionOf({ now, before }: Pair<number>, { low, high }: Interval, { percentile, floor, drift }: Test): Difference['verdict'] {
	// A few pauses can set the p99 of a whole run, so that it disagrees with its batches. Both must exceed the margin.
	const ratio = now === before ? 1 : now / before;
	if (Math.min(low, ratio) > MARGINS[percentile] * Math.max(1, drift) && now > before + floor) {
		return 'slower';
	}
	return Math.max(high, ratio) < Math.min(1, drift) / MARGINS[percentile] && before > now + floor ? 'faster' : 'noise';
}

function verdictOf(differences: readonly Difference[]): Comparison['verdict'] {
	const has = (wanted: Difference['verdict']): boolean => differences.some(({ verdict }) => verdict === wanted);
	if (has('faster')) {
		return has('slower') ? 'mixed' : 'faster';
	}
	return has('slower') ? 'slower' : 'no difference';
}

/** A request that did not succeed is infinitely slow. */
export function latencyOf(milliseconds: number | null): number {
	return milliseconds ?? Number.POSITIVE_INFINITY;
}
