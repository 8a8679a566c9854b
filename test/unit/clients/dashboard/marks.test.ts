/** Tests the times at which the history charts mark elections and restarts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { marksOf } from '../../../../src/clients/dashboard/latency/marks.ts';
import type { MemberRow } from '../../../../src/protocol/interfaces/dashboard-state.ts';

function member(id: string, startedAt: number, at: number, cause = 'other'): MemberRow {
	return { id, name: id, state: { startedAt, elections: [{ term: 2, leader: 'a', at, cause }] } } as unknown as MemberRow;
}

test("dashboard: marks: the times are corrected by each member's clock offset", () => {
	const marks = marksOf([member('a', 3_610_000, 3_650_000)], [{ id: 'a', aheadMs: 3_600_000 }], 0);
	assert.deepEqual(marks, [
		{ at: 10, text: 'a started' },
		{ at: 50, text: 'a elected' },
	]);
});

test('dashboard: marks: an election is dated by a member whose clock is known', () => {
	const marks = marksOf([member('a', 0, 20_000), member('b', 0, 50_000)], [{ id: 'b', aheadMs: 0 }], 1);
	assert.deepEqual(marks, [{ at: 50, text: 'a elected' }]);
});

test('dashboard: marks: the leader that a member finds at startup is no election', () => {
	assert.deepEqual(marksOf([member('a', 0, 20_000, 'boot')], [], 1), []);
});
