import assert from 'node:assert/strict';
import { test } from 'node:test';
import { candidatesFor, configOf, judge, nameOf, rankingOf, type SweepRun } from '../../../bench/sweep/candidates.ts';
import { makePlacement } from '../../../src/config/placement.ts';

function run(candidate: string, load: string, p50: number, opsPerSecond: number, errors = 0): SweepRun {
	const threads = [{ member: 0, name: 'store', cpuMicroseconds: 20, wakeUps: 1, preemptions: 0 }];
	const figures = { writeP50: p50, throughput: opsPerSecond, busiestThread: 20 };
	return { candidate, load, figures, errors: errors === 0 ? {} : { timeout: errors }, threads };
}

test('bench: sweep: every candidate is a placement that the server accepts', () => {
	for (const { placement, apiWorkers, watchWorkers } of candidatesFor(8)) {
		assert.equal(
			makePlacement({ placement, workers: { api: apiWorkers, watch: watchWorkers }, machine: { cores: 8, memoryBytes: 2 ** 33 } }).ok,
			true,
			placement,
		);
	}
});

test('bench: sweep: no candidate has more API workers than there are cores', () => {
	assert.deepEqual([...new Set(candidatesFor(2).map(({ apiWorkers }) => apiWorkers))], [1, 2]);
});

test('bench: sweep: single-client loads are ranked by median latency, and multi-client loads by median throughput', () => {
	const runs = [
		run('a', 'put@1', 100, 1),
		run('a', 'put@1', 900, 1),
		run('a', 'put@1', 100, 1),
		run('b', 'put@1', 200, 9),
		run('b', 'put@1', 200, 9),
		run('b', 'put@1', 200, 9),
		run('a', 'put@100', 1, 4_000),
		run('b', 'put@100', 9, 8_000),
	];
	assert.deepEqual(
		judge(runs).map(({ candidate, score }) => [candidate, score.toFixed(3)]),
		[
			['a', '1.414'],
			['b', '1.414'],
		],
	);
	assert.equal(judge([...runs, run('c', 'put@1', 100, 1), run('c', 'put@100', 1, 8_000)])[0]?.candidate, 'c');
});

test('bench: sweep: a candidate with failed requests is disqualified', () => {
	assert.deepEqual(
		judge([run('a', 'put@1', 1, 1, 1), run('b', 'put@1', 2, 1)]).map(({ candidate }) => candidate),
		['b'],
	);
});

test('bench: sweep: the best candidate is formatted as configuration file lines', () => {
	const [candidate] = candidatesFor(1);
	assert.equal(configOf(candidate ?? assert.fail(), 'why'), '# why\nplacement: "single"\napi-workers: 1\nwatch-workers: 1\n');
	assert.equal(nameOf({ placement: 'own', apiWorkers: 2, watchWorkers: 1 }), 'own --api-workers 2 --watch-workers 1');
});

test('bench: sweep: a constant-rate load with watchers is ranked by event latency', () => {
	const watched = (candidate: string, writeP50: number, eventP50: number) => ({
		...run(candidate, 'fan-out@100/s', 0, 0),
		figures: { throughput: 100, writeP50, eventP50 },
	});
	assert.equal(judge([watched('a', 1, 9), watched('b', 2, 3)])[0]?.candidate, 'b');
});

test("bench: sweep: a load's ranking names the busiest thread and the disqualified candidates", () => {
	assert.deepEqual(rankingOf([run('a', 'put@100', 1, 500, 1), run('b', 'put@100', 1, 400)]), [
		['1.00', 'b', 'throughput 400 / 400 / 400 /s', 'busiest thread: store, 20.0 us a request'],
		['OUT', 'a', 'requests failed'],
	]);
});
