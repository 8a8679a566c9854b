import { deepEqual } from 'node:assert/strict';
import { test } from 'node:test';
import type { Index, RequestId, Slot } from '../../../src/base/brand.ts';
import { accepted, LoneMember, membershipOf } from '../../paper/lone-member.ts';

const JOINER = 3 as Slot;
const WITH_LEARNER = membershipOf([1, 2], { learners: [JOINER] });

function write(leader: LoneMember, entries: number): void {
	for (let i = 0; i < entries; i++) {
		leader.propose();
	}
	leader.fsyncAll();
	leader.receive(2, 2, accepted(leader.log.length));
	leader.step({ kind: 'applied', upTo: leader.log.length as Index, membership: null });
}

test('raft: reads: the heartbeats of a ReadIndex round go only to voters', () => {
	const leader = new LoneMember({ membership: WITH_LEARNER }).lead();
	write(leader, 1);
	leader.step({ kind: 'read_index', requestId: 99 as RequestId });
	deepEqual(
		leader.sent('heartbeat').map(({ to }) => to),
		[2],
	);
});
