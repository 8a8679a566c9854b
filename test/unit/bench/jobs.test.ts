import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rankingOf } from '../../../bench/jobs/ranking.ts';
import { selectJobs } from '../../../bench/jobs/table.ts';

/** The times of etcd and of own in each run. The CPU time of own is twice its time. */
const TIMES = {
	get: [[10, 5]],
	'v2-set': [
		[10, 30],
		[20, 40],
		[10, 90],
	],
	put: [[10, 80]],
};
const samples = Object.entries(TIMES).flatMap(([step, runs]) =>
	runs.flatMap(([etcd, own], run) => [
		{ step, run, system: 'etcd', figures: { time: etcd, cpuTime: etcd } },
		{ step, run, system: 'own', figures: { time: own, cpuTime: 2 * own } },
	]),
);
const rows = rankingOf({ samples }, ['etcd', 'own'])
	.split('\n')
	.map((line) => line.split(/ {2,}/));

test('bench: jobs: the ranking has the median ratios and times, worst first', () => {
	assert.deepEqual(rows.slice(1, 4), [
		['put', '8.00', '16.0', '10.0', '80.0'],
		['v2-set', '3.00', '6.00', '10.0', '40.0'],
		['get', '0.50', '1.00', '10.0', '5.00'],
	]);
});

test('bench: jobs: the v2 jobs and the other jobs have separate geometric means', () => {
	assert.deepEqual(rows.slice(-2), [
		['geometric mean of 1 v2 jobs', '3.00', '6.00'],
		['geometric mean of 2 other jobs', '2.00', '4.00'],
	]);
});

test('bench: jobs: a name selects one job, and any other selector is a prefix', () => {
	assert.deepEqual(selectJobs('put,v2-get-', '--jobs'), ['v2-get-50', 'v2-get-quorum', 'put']);
});

test('bench: jobs: a selector that matches no job is an error', () => {
	assert.throws(() => selectJobs('put,puts', '--jobs'), /--jobs must list names of jobs or their prefixes, got put,puts/);
});
