import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Metric } from '../../../../src/base/metric.ts';
import { LoadMeter } from '../../../../src/runtime/threads/load-meter.ts';

const RAFT = { role: 'raft', workerId: 0 } as const;
const API = { role: 'api', workerId: 1 } as const;

function read(metrics: readonly Metric[], name: string): readonly (readonly [string | undefined, number])[] {
	const found = metrics.find((metric) => metric.name === name);
	assert.ok(found !== undefined, name);
	return found.values.map(({ labels, value }) => [labels['actor'] ?? labels['thread'], value]);
}

/** Busy-waits on the clock that the meter uses. */
function work(milliseconds: number): void {
	const end = performance.now() + milliseconds;
	while (performance.now() < end) {
		// Busy.
	}
}

/** Returns a meter whose thread has spent the times that the test assigns to `times`. */
function meterWithTimes() {
	const times = { elapsedMs: 0, activeMs: 0, cpuMs: 0, cpuWaitMs: 0 };
	return { times, meter: new LoadMeter(() => ({ ...times })) };
}

test('runtime: load meter: time is attributed to the actor being charged, and to none after that', () => {
	const { meter } = meterWithTimes();
	const [raft, api] = [meter.addActor(RAFT), meter.addActor(API)];
	meter.charge(raft);
	work(4);
	const before = meter.charge(api);
	work(2);
	assert.equal(before, raft);
	meter.charge(before);
	meter.charge(null);
	work(2);
	meter.charge(api);
	meter.charge(null);
	assert.ok(raft.milliseconds >= 4 && api.milliseconds >= 2, `${raft.milliseconds}, ${api.milliseconds}`);
	assert.deepEqual(read(meter.metrics(0), 'quorate_actor_busy_seconds_total'), [
		['raft/0', raft.milliseconds / 1_000],
		['api/1', api.milliseconds / 1_000],
	]);
});

test('runtime: load meter: iterations, cut iterations and mailbox depth are reported per thread', () => {
	const { meter } = meterWithTimes();
	meter.addActor(RAFT);
	meter.recordIteration(1, 10, false);
	meter.recordIteration(3, 2_000, true);
	const metrics = meter.metrics(5);
	assert.deepEqual(read(metrics, 'quorate_thread_turns_total'), [['raft/0', 2]]);
	assert.deepEqual(read(metrics, 'quorate_thread_turns_cut_total'), [['raft/0', 1]]);
	assert.deepEqual(read(metrics, 'quorate_thread_mailbox_depth'), [['raft/0', 5]]);
});

test("runtime: load meter: the busy time is the event loop's or the kernel's figure, whichever grew more", () => {
	const { meter, times } = meterWithTimes();
	meter.addActor(RAFT);
	Object.assign(times, { activeMs: 800, cpuMs: 100, cpuWaitMs: 0 });
	assert.deepEqual(read(meter.metrics(0), 'quorate_thread_busy_seconds_total'), [['raft/0', 0.8]]);
	Object.assign(times, { activeMs: 900, cpuMs: 200, cpuWaitMs: 600 });
	assert.deepEqual(read(meter.metrics(0), 'quorate_thread_busy_seconds_total'), [['raft/0', 1.5]]);
});

for (const [roles, expected] of [
	[
		['raft', 'peer', 'api'],
		[0.1, 0, 0.7],
	],
	[
		['raft', 'peer'],
		[0.1, 0.7],
	],
	[
		['raft', 'log'],
		[0.45, 0.35],
	],
] as const) {
	test(`runtime: load meter: on a thread with ${roles.join('+')}, the time outside the actor loop is charged once`, () => {
		const { meter, times } = meterWithTimes();
		const [raft] = roles.map((role) => meter.addActor({ role, workerId: 0 }));
		raft.milliseconds = 100;
		times.activeMs = 800;
		meter.metrics(0);
		const seconds = read(meter.metrics(0), 'quorate_actor_busy_seconds_total').map(([, value]) => value);
		assert.deepEqual(seconds, expected);
	});
}

test('runtime: load meter: a system without scheduler statistics reports no wait for a CPU', () => {
	const meter = new LoadMeter(() => ({ elapsedMs: 1, activeMs: 1, cpuMs: null, cpuWaitMs: null }));
	meter.addActor(RAFT);
	assert.deepEqual(read(meter.metrics(0), 'quorate_thread_cpu_wait_seconds_total'), []);
});
