import assert from 'node:assert/strict';
import { test } from 'node:test';
import { heapShares, youngShare } from '../../../../src/runtime/threads/heap-shares.ts';

const GIBIBYTE = 2 ** 30;
const ROLES = ['raft', 'log', 'store', 'peer', 'watch', 'api'] as const;
const OWN = ROLES.map((role) => [{ role }]);

test('heap shares: the threads share three quarters of the memory, mostly for watchers and requests', () => {
	const shares = heapShares(OWN, 8 * GIBIBYTE);
	assert.deepEqual(shares, [512, 512, 1_024, 512, 2_048, 1_536]);
});

test('heap shares: a thread with all actors gets the whole share', () => {
	assert.deepEqual(heapShares([ROLES.map((role) => ({ role }))], GIBIBYTE / 2), [384]);
});

test('heap shares: limits are at least what an idle actor needs, and at most what V8 can use', () => {
	assert.deepEqual(heapShares(OWN, GIBIBYTE / 4), [96, 96, 96, 96, 96, 96]);
	assert.equal(Math.max(...heapShares(OWN, 1_024 * GIBIBYTE)), 4_096);
});

test('heap shares: the young generations total an eighth of the unreserved memory, and are capped on larger machines', () => {
	const api = [{ role: 'api' }] as const;
	assert.equal(youngShare(api, 6, GIBIBYTE / 2), 7);
	assert.equal(youngShare(OWN.flat(), 1, GIBIBYTE / 4), 12);
	assert.equal(youngShare(OWN.flat(), 1, GIBIBYTE / 2), 30);
	assert.equal(youngShare(api, 6, 8 * GIBIBYTE), 12);
	assert.equal(youngShare([{ role: 'log' }], 6, 8 * GIBIBYTE), 3);
	assert.equal(youngShare(api, 12, GIBIBYTE / 4), 6);
});
