import assert from 'node:assert/strict';
import { test } from 'node:test';
import { WriteStages } from '../../../../src/actors/raft/write-stages.ts';
import type { Slot } from '../../../../src/base/brand.ts';

const [TWO, THREE] = [2, 3] as Slot[] as [Slot, Slot];

function open() {
	const clock = { now: 0 };
	const stages = new WriteStages(() => clock.now);
	stages.leaderChanged(true);
	/** The total milliseconds and the number of batches, by stage or slot. */
	const totals = () =>
		Object.fromEntries(
			stages
				.metrics()
				.flatMap(({ values }) => values)
				.map(({ labels, value, buckets }) => [Object.values(labels)[0], [Math.round(buckets.sum * 1_000), value]]),
		);
	return { clock, stages, totals };
}

test('actors: write stages: each stage begins where the one before it ends', () => {
	const { clock, stages, totals } = open();
	stages.appended(10);
	clock.now = 0.002;
	stages.persisted(10);
	clock.now = 0.005;
	stages.committed(10);
	clock.now = 0.009;
	stages.applied(10);
	assert.deepEqual(totals(), { flush: [2, 1], quorum: [3, 1], apply: [4, 1] });
});

test('actors: write stages: one message can end a stage for many batches, but only once for each', () => {
	const { clock, stages, totals } = open();
	for (const last of [1, 2, 3]) {
		stages.appended(last);
	}
	clock.now = 0.001;
	stages.persisted(2);
	stages.persisted(2);
	stages.persisted(3);
	stages.committed(3);
	stages.applied(1);
	stages.applied(3);
	assert.deepEqual(totals(), { flush: [3, 3], quorum: [0, 3], apply: [0, 3] });
});

test('actors: write stages: a follower is measured once per batch, when it has the whole batch', () => {
	const { clock, stages, totals } = open();
	stages.appended(10);
	clock.now = 0.001;
	stages.appended(20);
	clock.now = 0.003;
	stages.acknowledged(TWO, 15);
	stages.acknowledged(TWO, 15);
	clock.now = 0.004;
	stages.acknowledged(TWO, 20);
	stages.acknowledged(THREE, 9);
	const { 2: two, 3: three } = totals();
	assert.deepEqual([two, three], [[6, 2], undefined]);
});

test('actors: write stages: batches from an earlier leadership term are not counted', () => {
	const { clock, stages, totals } = open();
	stages.appended(10);
	stages.leaderChanged(true);
	clock.now = 1;
	stages.persisted(10);
	stages.acknowledged(TWO, 10);
	stages.appended(11);
	clock.now = 1.5;
	stages.acknowledged(TWO, 11);
	assert.deepEqual(totals(), { flush: [0, 0], quorum: [0, 0], apply: [0, 0], 2: [500, 1] });
});

test('actors: write stages: a follower records timestamps but does not update the histograms', () => {
	const { clock, stages, totals } = open();
	stages.leaderChanged(false);
	stages.appended(10);
	clock.now = 1;
	stages.persisted(10);
	stages.committed(10);
	assert.deepEqual(stages.timestampsOf(10), [0, 1, 1, -1]);
	assert.deepEqual(totals(), { flush: [0, 0], quorum: [0, 0], apply: [0, 0] });
});

test('actors: write stages: only a bounded number of batches is kept for an unresponsive follower', () => {
	const { stages, totals } = open();
	for (let last = 1; last <= 10_000; last++) {
		stages.appended(last);
		stages.acknowledged(TWO, last);
	}
	stages.acknowledged(THREE, 10_000);
	const { 2: two, 3: three } = totals();
	assert.equal(two[1], 10_000);
	assert.ok(three[1] >= 2_048 && three[1] <= 4_096, String(three));
});

test('actors: write stages: an entry has the timestamps of its batch, or none if it is in no batch', () => {
	const { clock, stages } = open();
	stages.appended(10);
	clock.now = 1;
	stages.appended(20);
	clock.now = 2;
	stages.persisted(20);
	clock.now = 3;
	stages.committed(10);
	assert.deepEqual(stages.timestampsOf(10), [0, 2, 3, -1]);
	assert.deepEqual(stages.timestampsOf(11), [1, 2, -1, -1]);
	assert.deepEqual(stages.timestampsOf(21), []);
});

test('actors: write stages: an fsync that ends after the commit adds nothing to the stages', () => {
	const { clock, stages, totals } = open();
	stages.appended(10);
	clock.now = 0.002;
	stages.committed(10);
	clock.now = 0.003;
	stages.applied(10);
	clock.now = 0.05;
	stages.persisted(10);
	assert.deepEqual(totals(), { flush: [0, 1], quorum: [2, 1], apply: [1, 1] });
});
