import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TimeMarks } from '../../../../../src/services/backups/pitr/time-marks.ts';

function marked(marks: readonly (readonly [number, number])[], capacity?: number): TimeMarks {
	const made = new TimeMarks(capacity);
	for (const [index, time] of marks) {
		made.note(index, time);
	}
	return made;
}

test('pitr: time marks: entries have the time of the poll that found them', () => {
	const marks = marked([
		[5, 100],
		[9, 200],
		[12, 300],
	]);
	assert.deepEqual(marks.of(6, 10), [
		{ index: 9, time: 200 },
		{ index: 10, time: 300 },
	]);
});

test('pitr: time marks: times do not decrease when the clock is set back', () => {
	const marks = marked([
		[5, 100],
		[9, 50],
	]);
	assert.equal(marks.at(9), 100);
});

test('pitr: time marks: truncated entries lose their time', () => {
	const marks = marked([
		[5, 100],
		[9, 200],
		[7, 300],
	]);
	assert.deepEqual([marks.at(6), marks.at(8)], [300, null]);
});

test('pitr: time marks: beyond the limit, old times become coarser and round up', () => {
	const marks = marked(
		Array.from({ length: 9 }, (_, i) => [i, i]),
		8,
	);
	assert.deepEqual([marks.at(0), marks.at(1), marks.at(8)], [1, 1, 8]);
});
