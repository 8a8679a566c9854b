import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LinkState, MemberState } from '../../../src/protocol/interfaces/dashboard-state.ts';
import { currentRtt, entriesBehind } from '../../../src/status/follower-stats.ts';

function leader(match: number): MemberState {
	return { id: 'a', lastIndex: 3_015, progress: [{ id: 'b', match, isActive: match > 0 }] } as unknown as MemberState;
}

const REPORTED = { id: 'b', state: { lastIndex: 2_879 } as MemberState };

test('dashboard: follower stats: the lag of a member that died before the election is based on its last report, not the whole log', () => {
	assert.equal(entriesBehind(REPORTED, leader(0)), 136);
	assert.equal(entriesBehind({ id: 'b', state: null }, leader(0)), null);
});

test("dashboard: follower stats: the leader's match index takes precedence over an older report", () => {
	assert.equal(entriesBehind(REPORTED, leader(3_000)), 15);
	assert.equal(entriesBehind({ id: 'a', state: null }, leader(3_000)), 0);
	assert.equal(entriesBehind(REPORTED, null), null);
});

test('dashboard: follower stats: a member that does not respond has no current RTT', () => {
	const link = { current: 5.82, count: 9, isLate: false } as LinkState;
	assert.equal(currentRtt(link), 5.82);
	assert.equal(currentRtt({ ...link, isLate: true }), null);
});
