/** Tests how many ticks are delivered after a thread was paused. The clock and the timers are mocked. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { TickTimer } from '../../../../src/runtime/threads/tick-timer.ts';

/** Returns the milliseconds that a clock has counted, if its thread runs only at the end of each pause. */
function countedAfter(t: TestContext, tickMilliseconds: number, pauses: readonly number[]): number {
	let now = 0;
	t.mock.method(performance, 'now', () => now);
	const timer = new TickTimer({ tickMilliseconds, heartbeatMilliseconds: 100 }, () => {});
	let ticks = 0;
	for (const pause of pauses) {
		now += pause;
		ticks += timer.takeDue();
	}
	timer.stop();
	return ticks * tickMilliseconds;
}

test('tick timer: under a CPU limit, short ticks keep pace with long ones', (t) => {
	const throttled = Array.from({ length: 50 }, () => [80, 10, 10]).flat();
	assert.deepEqual([countedAfter(t, 10, throttled), countedAfter(t, 100, throttled)], [5_000, 5_000]);
});

test('tick timer: short ticks that are always late lose no time', (t) => {
	assert.equal(countedAfter(t, 10, new Array(100).fill(17)), 1_700);
});

test('tick timer: a long pause counts as one heartbeat interval', (t) => {
	assert.deepEqual([countedAfter(t, 10, [4_000, 1]), countedAfter(t, 100, [4_000, 1])], [100, 100]);
});

test('tick timer: a late long tick does not shorten the next one, or a lease could expire early', (t) => {
	assert.equal(countedAfter(t, 100, [190, 99]), 100);
});

test('tick timer: batched ticks wake the thread once per heartbeat interval', (t) => {
	t.mock.timers.enable({ apis: ['setInterval'] });
	const wake = t.mock.fn();
	const timer = new TickTimer({ tickMilliseconds: 10, heartbeatMilliseconds: 100 }, wake);
	const wakeUps = [true, false].map((isBatched) => {
		wake.mock.resetCalls();
		timer.setBatched(isBatched);
		t.mock.timers.tick(1_000);
		return wake.mock.callCount();
	});
	timer.stop();
	assert.deepEqual(wakeUps, [10, 100]);
});
