import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseDuration, showDuration } from '../../../src/base/duration.ts';

test('config: duration: a formatted duration parses back to the same value', () => {
	for (const milliseconds of [1, 100, 1_500, 60_000, 86_400_000]) {
		assert.equal(parseDuration(showDuration(milliseconds)), milliseconds);
	}
});
