import { deepEqual, equal, throws } from 'node:assert/strict';
import { test } from 'node:test';
import { parseLoad } from '../../../bench/harness/loads.ts';
import { serialize } from '../../../bench/harness/results.ts';
import { listSeconds } from '../../../bench/harness/sample.ts';
import { perRequest } from '../../../bench/harness/threads.ts';
import { BOUNDS, cellsOf, judge } from '../../../bench/suite/bounds.ts';
import { CASES } from '../../../bench/suite/cases.ts';
import { runsOf, suiteResults } from './suite-fixture.ts';

const ETCD = runsOf('one/put-100', 'etcd', 'throughput', [100, 200, 100]);

test('bench: suite: every bound refers to an existing step', () => {
	const steps = CASES.flatMap(({ name, steps }) => steps.map((step) => `${name}/${step.name}`));
	deepEqual(
		BOUNDS.flatMap(({ of, to }) => [of.step, (to ?? of).step]).filter((step) => !steps.includes(step)),
		[],
	);
});

test('bench: suite: a closed-loop load is defined by its clients, and an open-loop load by its rate', () => {
	const paces = ['put@1+watch', 'mix@full', 'mix@300/s'].map((name) => parseLoad(name).command);
	deepEqual(
		paces.map(({ clients, rate, watchers }) => [clients, rate, watchers]),
		[
			[1, undefined, 1],
			[192, undefined, undefined],
			[undefined, 300, undefined],
		],
	);
});

test('bench: suite: an invalid load name is rejected', () => {
	for (const name of ['put', 'put@0', 'mix@full/s', 'get@1+watch', 'constructor@1']) {
		throws(() => parseLoad(name), /not KIND@CLIENTS/, name);
	}
});

test('bench: suite: a bound applies to the median of the per-run ratios', () => {
	const verdicts = judge(suiteResults([...ETCD, ...runsOf('one/put-100', 'own', 'throughput', [160, 200, 150])]));
	deepEqual(verdicts.map(cellsOf), [['one/put-100', 'throughput', 'own / etcd', '1.60 1.00 1.50', '1.50', 'at least 1.5', 'met']]);
});

test('bench: suite: a run that is missing for one system does not shift the other ratios', () => {
	const [verdict] = judge(suiteResults([...ETCD.slice(1), ...runsOf('one/put-100', 'own', 'throughput', [160, 200, 150])]));
	deepEqual(verdict?.values, [1, 1.5]);
});

test('bench: suite: a bound is missed if a request failed', () => {
	const [verdict] = judge(suiteResults([...ETCD, ...runsOf('one/put-100', 'own', 'throughput', [900], { errors: { timeout: 1 } })]));
	equal(verdict?.isMet, false);
});

test('bench: suite: the placement "single" may be 10 % worse than the baseline', () => {
	const isMet = (p99: number) =>
		judge(suiteResults([...runsOf('one/put-1', 'baseline', 'writeP99', [100]), ...runsOf('one/put-1', 'single', 'writeP99', [p99])]))[0]?.isMet;
	deepEqual([isMet(109), isMet(111)], [true, false]);
});

test('bench: suite: an unfinished list is weighted by the share that it read', () => {
	const lists = [
		{ seconds: 2, share: 1, outcome: 'complete' },
		{ seconds: 4, share: 0.5, outcome: 'unfinished' },
	];
	equal(listSeconds(lists), 4);
});

test('bench: suite: a thread that started during a load counts from zero', () => {
	const thread = (name: string, cpuMicroseconds: number) => ({ member: 0, name, cpuMicroseconds, wakeUps: 0, preemptions: 0 });
	const after = new Map([
		['1', thread('api', 1_100)],
		['2', thread('store', 300)],
	]);
	deepEqual(perRequest(new Map([['1', thread('api', 1_000)]]), after, 10), [thread('store', 30), thread('api', 10)]);
});

test('bench: suite: the result file holds every run', () => {
	deepEqual(JSON.parse(serialize(suiteResults(ETCD))), suiteResults(ETCD));
});
