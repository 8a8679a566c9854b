import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareHashes, type HashResponse, type MemberHash } from '../../../../src/state/alarms/hash-verdict.ts';

const LOCAL = { revision: 100, compactRevision: 10 };

function member(id: string, hash: number, changes: Partial<HashResponse> = {}): MemberHash {
	return { id, response: { applied: 50, revision: 100, compactRevision: 10, hash, ...changes } };
}

const OWN = member('a', 1);

test('alarms: hashes: equal hashes are not a mismatch', () => {
	assert.deepEqual(compareHashes(OWN, LOCAL, [member('b', 1), member('c', 1)], 3), { corrupt: [], isSplit: false, compared: 3, equal: 3 });
});

test('alarms: hashes: a member that differs from the majority is corrupt', () => {
	assert.deepEqual(compareHashes(OWN, LOCAL, [member('b', 2), member('c', 1)], 3).corrupt, ['b']);
});

test('alarms: hashes: the local member can be the corrupt one', () => {
	assert.deepEqual(compareHashes(OWN, LOCAL, [member('b', 2), member('c', 2)], 3).corrupt, ['a']);
});

test('alarms: hashes: all differing members are reported', () => {
	const others = [member('b', 2), member('c', 3), member('d', 1), member('e', 1)];
	assert.deepEqual(compareHashes(OWN, LOCAL, others, 5).corrupt, ['b', 'c']);
});

test('alarms: hashes: two members that differ have no majority', () => {
	assert.deepEqual(compareHashes(OWN, LOCAL, [member('b', 2)], 2), { corrupt: [], isSplit: true, compared: 2, equal: 0 });
});

test('alarms: hashes: the majority is counted over all members, not only those that responded', () => {
	assert.deepEqual(compareHashes(OWN, LOCAL, [member('b', 2), member('c', 1)], 5), { corrupt: [], isSplit: true, compared: 3, equal: 0 });
});

test('alarms: hashes: hashes with different compaction revisions are not compared', () => {
	const outcome = compareHashes(OWN, LOCAL, [member('b', 2, { compactRevision: 9 }), member('c', 1)], 3);
	assert.deepEqual(outcome, { corrupt: [], isSplit: false, compared: 2, equal: 2 });
});

test('alarms: hashes: a member whose revision is too high for its applied index is corrupt', () => {
	const others = [member('b', 1, { revision: 101 }), member('c', 7, { compactRevision: 11 })];
	assert.deepEqual(compareHashes(OWN, LOCAL, others, 3).corrupt, ['b', 'c']);
});

test('alarms: hashes: members that agree are equal even without a majority, but one member alone is not', () => {
	assert.deepEqual(compareHashes(OWN, LOCAL, [member('b', 1)], 4), { corrupt: [], isSplit: false, compared: 2, equal: 2 });
	assert.equal(compareHashes(OWN, LOCAL, [], 4).equal, 0);
});
