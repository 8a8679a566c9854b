/** Tests how the members' records of client writes, and their copies of each other's, become one history. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { WriteHistories } from '../../../../src/net/peers/write-history.ts';
import type { RttHistory } from '../../../../src/protocol/messages.ts';
import type { WriteStep } from '../../../../src/protocol/write-history.ts';
import { clusterWriteHistory } from '../../../../src/server/dashboard/write-history.ts';

const NOW = 1_800_000_004_000;
const NO_RTTS = { stepMilliseconds: 10_000, sinceNewest: 0, medians: [], maxima: [] };

function row(id: string, steps: readonly (WriteStep | null)[], sinceNewest = 4_000): RttHistory {
	const series = { stepMilliseconds: 10_000, sinceNewest, steps };
	return { id, hour: NO_RTTS, day: NO_RTTS, writes: { hour: series, day: series } };
}

test('dashboard: write history: a step with only failures has a maximum, but no mean', () => {
	const { hour } = clusterWriteHistory([{ id: 'a', history: [row('a', [[4, 10, 5, 0], null, [0, 0, 7_000, 3]])] }], NOW);
	assert.equal(hour.from, NOW - 24_000);
	assert.deepEqual(hour.members, [{ id: 'a', counts: [4, 0, 0], means: [2.5, null, null], maxima: [5, null, 7_000], failures: [0, 0, 3] }]);
});

test('dashboard: write history: the fullest copy stands in for a member that does not respond', () => {
	const reporters = [
		{ id: 'a', history: null },
		{ id: 'b', history: [row('a', [[1, 9, 9, 0]])] },
		{ id: 'c', history: [row('a', [[2, 8, 5, 0], null, [1, 9, 9, 0]])] },
	];
	assert.deepEqual(clusterWriteHistory(reporters, NOW).hour.members[0]?.means, [4, null, 9]);
});

test('dashboard: write history: a copy supplies what a member lost in a restart, and no later step', () => {
	const reporters = [
		{ id: 'a', history: [row('a', [[1, 1, 1, 0], [0, 0, 1, 5], null])] },
		{ id: 'b', history: [row('a', [[7, 7, 1, 0], [3, 3, 1, 0], null, [0, 0, 1, 5]])] },
	];
	const [member] = clusterWriteHistory(reporters, NOW).hour.members;
	assert.deepEqual(member?.counts, [7, 3, 0, 0]);
	assert.deepEqual(member?.failures, [0, 0, 5, 0]);
});

test("dashboard: write history: every write is counted once, wherever a member's steps begin", () => {
	for (const sinceNewest of [0, 1_000, 5_000, 9_999]) {
		const history = [
			row(
				'a',
				[
					[1, 1, 1, 0],
					[10, 1, 1, 0],
					[100, 1, 1, 0],
				],
				sinceNewest,
			),
		];
		const counts = clusterWriteHistory([{ id: 'a', history }], NOW).hour.members[0]?.counts ?? [];
		assert.equal(
			counts.reduce((sum, count) => sum + count),
			111,
		);
	}
});

test('dashboard: write history: a member without known writes is left out', () => {
	const reporters = [
		{ id: 'a', history: [row('a', [null])] },
		{ id: 'b', history: [{ id: 'a', hour: NO_RTTS, day: NO_RTTS }] },
	];
	assert.deepEqual(
		clusterWriteHistory(reporters, NOW).hour.members.map(({ id }) => id),
		['a'],
	);
});

test('dashboard: write history: a write of twenty minutes ago is dated by its age, on a member whose clock is wrong', () => {
	let now = 123_456;
	const histories = new WriteHistories('a', { now: () => now, sendToPeers: () => {} });
	histories.note('a', { count: 1, sumMilliseconds: 800, maximumMilliseconds: 800, failures: 0 });
	now += 1_200_000;
	const { hour } = clusterWriteHistory([{ id: 'a', history: histories.withRtts([]) }], NOW);
	const at = hour.from + (hour.members[0]?.means.indexOf(800) ?? -1) * hour.stepMs;
	assert.ok(Math.abs(NOW - 1_200_000 - at) <= hour.stepMs, `${NOW - at} ms ago`);
});

test('dashboard: write history: a member keeps one hour and one day', () => {
	let now = 0;
	const histories = new WriteHistories('a', { now: () => now, sendToPeers: () => {} });
	for (; now < 2 * 86_400_000; now += 5_000) {
		histories.note('a', { count: 1, sumMilliseconds: 1, maximumMilliseconds: 1, failures: 0 });
	}
	const writes = histories.withRtts([])[0]?.writes;
	assert.deepEqual([writes?.hour.steps.length, writes?.day.steps.length], [360, 288]);
});
