/** The table of `bench -- conditions`, and the options for bad networks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { summarize } from '../../../bench/conditions/slow-cores.ts';
import { describeStep } from '../../../bench/conditions/table.ts';
import { layoutFor } from '../../../bench/harness/impairments.ts';
import { parseOverviewOptions } from '../../../bench/latency/options.ts';
import { runsOf } from './suite-fixture.ts';

test('bench: conditions: a row has the median, the ratios to etcd and to the same placement of the last release, and each run', () => {
	const values = { etcd: [100, 300, 200], 'old-single': [1, 1, 1], 'old-own': [20, 60, 10], 'mixed-own': [10, 30, 20] };
	const samples = Object.entries(values).flatMap(([system, runs]) => runsOf('loss/5%', system, 'writeP99', runs));
	const row = describeStep({ samples }, 'loss/5%', Object.keys(values)).split('\n').at(-1);
	assert.deepEqual(row.trim().split(/ {2,}/), ['mixed-own', '20.0', '0.10', '0.50', '10.0 30.0 20.0']);
});

test('bench: conditions: the overview uses real packets, which need root, only on request', () => {
	const layouts = [[], ['--loss', '0']].map((args) => layoutFor(parseOverviewOptions(args)));
	assert.deepEqual(layouts, [{ hasPackets: false }, { hasPackets: true }]);
});

function emulatedRun(busyPercent: number) {
	const used = { 'api/0': 9, 'api/1': 6, V8Worker: 4.5, 'api/2': 0.5 };
	const threads = Object.entries(used).map(([name, cpuMicroseconds]) => ({ member: 0, name, cpuMicroseconds, wakeUps: 0, preemptions: 0 }));
	const sample = { load: 'get@960', figures: { throughput: 10_000, cpu: 20, getP50: 96 }, lists: [], errors: {}, threads, busyPercent };
	return summarize(sample, ['api/0', 'api/1', 'api/2', 'store']);
}

test('bench: conditions: an emulated run reports the use of its limit and of its workers, and no latency', () => {
	const rounded = Object.fromEntries(Object.entries(emulatedRun(50).figures).map(([figure, value]) => [figure, Number(value.toFixed(1))]));
	assert.deepEqual(rounded, { throughput: 10_000, cpu: 20, actorThreads: 4, servingWorkers: 2, limitUsed: 90, unlimitedCpu: 22.5, machineLoad: 50 });
});

test('bench: conditions: an emulated run has a warning only if the machine was the limit', () => {
	assert.deepEqual([emulatedRun(50).notes?.length, emulatedRun(95).notes?.length], [0, 1]);
});
