import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AssertionError, must } from '../../../src/base/assert.ts';
import { orNull } from '../../../src/base/reason.ts';

test('base: orNull: hides an error, but not a failed assertion', () => {
	assert.equal(
		orNull(() => JSON.parse('{')),
		null,
	);
	assert.throws(() => orNull(() => must(null, 'a value')), AssertionError);
});
