import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CpuThrottle } from '../../../../src/storage/fs/cpu-throttle.ts';

/** Runs steps of 10 ms on a simulated machine, and returns the time at which each began. */
async function run(steps: number, stalledAt: (now: number) => number | null): Promise<number[]> {
	let now = 0;
	const sleep = async (milliseconds: number): Promise<void> => {
		now += milliseconds;
	};
	const throttle = new CpuThrottle({ now: () => now, sleep, stalled: () => stalledAt(now) });
	const starts: number[] = [];
	for (let step = 0; step < steps; step++) {
		await throttle.giveWay();
		starts.push(now);
		now += 10;
	}
	return starts;
}

test('CPU throttle: moderate pressure causes no pause', async () => {
	assert.equal((await run(101, (now) => now / 2)).at(-1), 1_000);
});

test('CPU throttle: without pressure information, nothing is paused', async () => {
	assert.equal((await run(101, () => null)).at(-1), 1_000);
});

test('CPU throttle: the work pauses for a whole burst', async () => {
	const starts = await run(104, (now) => Math.min(Math.max(0, now - 1_000), 500));
	assert.deepEqual(starts.slice(-4), [1_000, 1_510, 1_520, 1_530]);
});

test('CPU throttle: one failed read of the pressure does not disable it', async () => {
	const starts = await run(104, (now) => (now === 500 ? null : Math.min(Math.max(0, now - 1_000), 500)));
	assert.deepEqual(starts.slice(-4), [1_000, 1_510, 1_520, 1_530]);
});

for (const steps of [5, 1_000]) {
	test(`CPU throttle: ${steps} steps take three times as long on a machine that is always saturated`, async () => {
		const took = (await run(steps + 1, (now) => now)).at(-1) ?? 0;
		assert.ok(Math.abs(took - 30 * steps) <= 20, `${took} ms`);
	});
}
