import { deepEqual, equal, throws } from 'node:assert/strict';
import { test } from 'node:test';
import { parseLoad } from '../../../bench/harness/loads.ts';
import { serialize } from '../../../bench/harness/results.ts';
import { listSeconds } from '../../../bench/harness/sample.ts';
import { perRequest } from '../../../bench/harness/threads.ts';
import { runsOf } from './results-fixture.ts';

const ETCD = runsOf('one/put-100', 'etcd', 'throughput', [100, 200, 100]);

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
	deepEqual(JSON.parse(serialize({ kind: 'suite', samples: ETCD })), { kind: 'suite', samples: ETCD });
});
