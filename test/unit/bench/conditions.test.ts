/** The figures of the emulated cores. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { summarize } from '../../../bench/conditions/slow-cores.ts';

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
