import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ElectionHistory } from '../../../../src/actors/api/elections.ts';
import { NO_MEMBER, type Slot, type Term } from '../../../../src/base/brand.ts';
import type { RoleChanged } from '../../../../src/protocol/messages.ts';

function changed(role: RoleChanged['role'], term: number, leader: number, silence = 0): RoleChanged {
	return { kind: 'role_changed', role, term: term as Term, leader: leader as Slot, silence };
}

test('api: elections: the cause and the time without a leader are recorded', () => {
	const elections = new ElectionHistory();
	elections.record(changed('follower', 1, 2), 5);
	elections.record(changed('pre_candidate', 1, NO_MEMBER, 10), 20);
	elections.record(changed('candidate', 2, NO_MEMBER, 2), 22);
	elections.record(changed('leader', 2, 1), 23);
	elections.record(changed('follower', 3, 3, 12), 40);
	assert.deepEqual(elections.list(50), [
		{ term: 1, leader: 2, ticksWithout: null, cause: 'boot', ticksAgo: 45 },
		{ term: 2, leader: 1, ticksWithout: 13, cause: 'silence', ticksAgo: 27 },
		{ term: 3, leader: 3, ticksWithout: 12, cause: 'other', ticksAgo: 10 },
	]);
});

test('api: elections: a failed pre-vote is not an election', () => {
	const elections = new ElectionHistory();
	elections.record(changed('follower', 1, 2), 5);
	elections.record(changed('pre_candidate', 1, NO_MEMBER), 20);
	elections.record(changed('follower', 1, 2), 21);
	assert.equal(elections.list(30).length, 1);
});

test("api: elections: a former leader's queued messages at startup do not begin a time without a leader", () => {
	const elections = new ElectionHistory();
	elections.record(changed('follower', 2, 3), 8);
	elections.record(changed('follower', 3, NO_MEMBER, 14), 22);
	elections.record(changed('follower', 3, 3), 22);
	assert.equal(elections.list(30).at(-1)?.ticksWithout, null);
});
