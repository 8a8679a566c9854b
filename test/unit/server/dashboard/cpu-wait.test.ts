import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CpuWait } from '../../../../src/server/dashboard/cpu-wait.ts';

/** Takes one sample of each schedstat line, at its time in milliseconds. */
function sampled(lines: Readonly<Record<number, string>>): readonly (number | null)[] {
	const texts = Object.values(lines);
	const wait = new CpuWait(() => texts.shift() ?? '');
	return Object.keys(lines).map((at) => wait.sample(Number(at)));
}

test('dashboard: cpu wait: the mean covers the last few seconds, not the lifetime of the thread', () => {
	assert.deepEqual(sampled({ 0: '1 900000000 10\n', 4000: '2 920000000 20\n', 8000: '3 930000000 30\n' }), [null, 2, 1]);
});

test('dashboard: cpu wait: a thread that is starved for longer than the window still has a result', () => {
	assert.deepEqual(sampled({ 0: '1 0 10\n', 9000: '2 8000000000 20\n' }), [null, 800]);
});

test('dashboard: cpu wait: the wait is unknown, not zero, if the kernel does not count it', () => {
	assert.deepEqual([sampled({ 0: '', 1000: '' }), sampled({ 0: '0 0 0\n', 1000: '0 0 0\n' })].flat(), [null, null, null, null]);
});
