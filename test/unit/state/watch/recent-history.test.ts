import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RecentHistory } from '../../../../src/state/watch/recent-history.ts';

const recordOf = (size, byte) => new Uint8Array(size).fill(byte);

test('recent history: records of any size stay intact until the next commit, also beyond the reused memory', () => {
	const recent = new RecentHistory();
	for (const first of [1, 301]) {
		const revisions = Array.from({ length: 300 }, (_, i) => [recordOf(30, first + i), recordOf(250 * i, first - i)]);
		recent.add(first, revisions);
		const read = revisions.map((records, i) => records.map((_, sub) => recent.get(first + i, sub)));
		assert.deepEqual(read, revisions);
		recent.clear();
	}
});

test('recent history: small records reuse memory instead of keeping their own buffers alive', () => {
	const recent = new RecentHistory();
	const buffers = [1, 2].map((revision) => {
		recent.clear();
		recent.add(revision, [[recordOf(600, revision)]]);
		return recent.get(revision, 0).buffer;
	});
	assert.equal(buffers[0], buffers[1]);
});
