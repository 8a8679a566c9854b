import assert from 'node:assert/strict';
import { test } from 'node:test';
import { historyFrom, type RttSample, withRttSample } from '../../../src/status/rtt-history.ts';

const FROM = 1_000_000;
const SPAN = { stepMs: 10_000, from: FROM, members: [{ id: 'a', medians: [1, 2], maxima: [3, 9] }] };
const DAY = { ...SPAN, stepMs: 300_000 };

function sample(secondsLater: number, ...rtts: readonly (readonly [string, number | null])[]): RttSample {
	return { at: FROM + 1_000 * secondsLater, rtts: new Map(rtts) };
}

test('dashboard: RTT history: live samples extend the fetched history, and a new member has no earlier values', () => {
	const first = withRttSample(historyFrom({ hour: SPAN, day: DAY }), sample(15, ['a', 4]));
	const { hour } = withRttSample(withRttSample(first, sample(21, ['a', 7], ['b', 5])), sample(22, ['a', null]));
	assert.deepEqual(hour.members, [
		{ id: 'a', medians: [1, 4, 7], maxima: [3, 9, 7] },
		{ id: 'b', medians: [null, null, 5], maxima: [null, null, 5] },
	]);
});

test('dashboard: RTT history: a suspended page has a gap, and retains at most one hour', () => {
	const slept = withRttSample(historyFrom({ hour: SPAN, day: DAY }), sample(55, ['a', 4]));
	assert.deepEqual(slept.hour.members[0]?.medians, [1, 2, null, null, null, 4]);
	const { hour } = withRttSample(slept, sample(3_600 * 5, ['a', 8]));
	assert.deepEqual([hour.members[0]?.medians.length, hour.members[0]?.medians.at(-1), hour.from], [360, 8, FROM + 3_600_000 * 4 + 10_000]);
});
