/** Tests which survivors count toward a majority. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { judge } from '../../../../src/daemon/recovery/verdict.ts';

test('recovery: verdict: a member that started empty and has not caught up completes no majority', () => {
	const verdictWith = (isAbstaining) => judge([{ identity: { slot: 1 } }, { identity: { slot: 3 }, isAbstaining }], { voterSets: [[1, 2, 3]] });
	assert.deepEqual([verdictWith(false), verdictWith(true)], ['majority', 'partial']);
});
