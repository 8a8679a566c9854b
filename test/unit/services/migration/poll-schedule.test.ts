/** Tests the pause between two polls of the source. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pauseOf } from '../../../../src/services/migration/poll-schedule.ts';

const SCHEDULE = { milliseconds: 2_000, factor: 50, millisecondsMax: 15_000 };

test('migration: polls: an idle source is polled after the shortest pause', () => {
	assert.equal(pauseOf(SCHEDULE, 10, 1), 2_000);
});

test('migration: polls: an expensive poll lengthens the pause', () => {
	assert.equal(pauseOf(SCHEDULE, 100, 1), 5_000);
});

test('migration: polls: slow reads lengthen the pause, although the last poll was cheap', () => {
	assert.equal(pauseOf(SCHEDULE, 10, 200), 10_000);
});

test('migration: polls: the pause is limited only if the schedule has a maximum', () => {
	assert.deepEqual([pauseOf(SCHEDULE, 10, 1_000), pauseOf({ milliseconds: 2_000, factor: 50 }, 10, 1_000)], [15_000, 50_000]);
});
