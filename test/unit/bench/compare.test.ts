import { deepEqual, equal, throws } from 'node:assert/strict';
import { test } from 'node:test';
import { compare, compareFiles, verdictOf } from '../../../bench/harness/compare.ts';
import { runsOf } from './results-fixture.ts';

const BEFORE = [10, 11, 12, 11, 10];

test('bench: compare: overlapping ranges are noise, whatever their medians', () => {
	equal(verdictOf({ before: BEFORE, after: [12, 20, 20, 20, 20], isMoreBetter: false }), 'noise');
});

test('bench: compare: disjoint ranges are a difference, whose direction depends on the metric', () => {
	const after = [13, 14, 13, 14, 13];
	equal(verdictOf({ before: BEFORE, after, isMoreBetter: false }), 'worse');
	equal(verdictOf({ before: BEFORE, after, isMoreBetter: true }), 'better');
	equal(verdictOf({ before: after, after: BEFORE, isMoreBetter: false }), 'better');
});

test('bench: compare: fewer than five runs with a value give no verdict', () => {
	equal(verdictOf({ before: BEFORE.slice(1), after: [99, 99, 99, 99, 99], isMoreBetter: false }), 'too few runs');
	equal(verdictOf({ before: BEFORE, after: [99, 99, 99, 99, Number.NaN], isMoreBetter: false }), 'too few runs');
});

/** Builds runs of both systems on a machine that is `slowness` times slower. */
function file(slowness: number, ours: number) {
	const runs = BEFORE.flatMap((p99, run) => [
		{ step: '3 put: 1000/s', system: 'quorate', run, figures: { p50: 2, p99: p99 * slowness * ours, cpu: 200 } },
		{ step: '3 put: 1000/s', system: 'etcd', run, figures: { p50: 2, p99: p99 * slowness, cpu: 200 } },
	]);
	return [...runs, ...runsOf('fail-over 3', 'quorate', 'longestGap', BEFORE)];
}

function verdictsOf(before, after): readonly string[] {
	return compare({ samples: before }, { samples: after }).map(({ step, figure, system, verdict }) => `${step}, ${figure}, ${system}: ${verdict}`);
}

test('bench: compare: ratios to etcd are compared, so a slower machine makes no difference', () => {
	deepEqual(verdictsOf(file(1, 1), file(3, 1)), [
		'3 put: 1000/s, p50, quorate / etcd: noise',
		'3 put: 1000/s, p99, quorate / etcd: noise',
		'3 put: 1000/s, cpu, quorate / etcd: noise',
		'fail-over 3, longestGap, quorate: noise',
	]);
	equal(verdictsOf(file(1, 1), file(3, 0.5))[1], '3 put: 1000/s, p99, quorate / etcd: better');
});

test('bench: compare: a lower throughput is worse', () => {
	const runs = (work: number) =>
		BEFORE.map((p50, run) => ({ step: 'put@1', system: 'quorate', run, figures: { throughput: work / p50, p50, p99: p50 } }));
	deepEqual(verdictsOf(runs(1_000), runs(500)), ['put@1, throughput, quorate: worse', 'put@1, p50, quorate: noise', 'put@1, p99, quorate: noise']);
});

test('bench: compare: a file in another format is rejected', () => {
	throws(() => compareFiles(['package.json', 'package.json']), /package\.json has no runs/);
});
