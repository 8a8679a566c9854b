import assert from 'node:assert/strict';
import { test } from 'node:test';
import { shortenMiddle } from '../../../src/base/text/shorten.ts';

test('text: a shortened name keeps its end, and no part of a number', () => {
	assert.deepEqual(
		[10, 9, 7, 6, 5].map((length) => shortenMiddle('team-1004/', length)),
		['team-1004/', 'te…-1004/', 't…1004/', '…1004/', '…/'],
	);
});
