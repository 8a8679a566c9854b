import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NO_MEMBER } from '../../../../src/base/brand.ts';
import { AuthFreshness } from '../../../../src/server/auth/freshness.ts';

const SELF = 1;
const LEADER = 2;

/** A restarted member whose store lags, so that its linearizable reads never end. One request waits for them. */
function startLagging(leader: number) {
	let seconds = 0;
	const polls = [];
	const member = {
		leaderView: { leader },
		isStopping: false,
		selfSlot: SELF,
		reader: { read: () => [{ slot: SELF, name: 'm1' }] },
		awaitLinearizable: () => {},
		onLeaderless: (listener) => Object.assign(member, { reportLeaderless: listener }),
	};
	const freshness = new AuthFreshness({ worker: member, now: () => seconds, later: (_, poll) => polls.push(poll) });
	freshness.start();
	freshness.catchUp(0, () => {});
	const pollAt = (time: number) => {
		seconds = time;
		polls.shift()();
	};
	return { freshness, member, pollAt };
}

test('auth freshness: a wait that ends during an election does not enable the stored rules', () => {
	const { freshness, member, pollAt } = startLagging(LEADER);
	pollAt(4.9);
	member.leaderView.leader = NO_MEMBER;
	pollAt(5.1);
	assert.equal(freshness.isKnown, false);
});

test('auth freshness: a member that has not found a leader by the end of a wait uses the stored rules', () => {
	const { freshness, pollAt } = startLagging(NO_MEMBER);
	pollAt(5.1);
	assert.equal(freshness.isKnown, true);
});

test('auth freshness: a member that has lost its leader for three election timeouts uses the stored rules', () => {
	const { freshness, member } = startLagging(LEADER);
	member.leaderView.leader = NO_MEMBER;
	member.reportLeaderless();
	assert.equal(freshness.isKnown, true);
});
