/** A member that collects witnesses for its reads. Member 1 is under test, and member 2 is its leader. */
import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { heartbeat, LoneMember, membershipOf } from '../../paper/lone-member.ts';

const TERM = 2;
const FIVE = membershipOf([1, 2, 3, 4, 5], { learners: [6] });
const offer = (member, context) => member.receive(2, TERM, { kind: 'read_offer', context, index: 1 }).granted;
const confirm = (member, from, context, term = TERM) => member.receive(from, term, { kind: 'witness_reply', context }).granted;
const recipients = (member, kind) => member.sent(kind).map(({ to }) => to);

function follower(membership = FIVE, reachable = [2, 3, 4, 5, 6]) {
	const member = new LoneMember({ term: TERM, membership });
	for (const slot of reachable) {
		member.step({ kind: 'link_up', member: slot });
	}
	member.receive(2, TERM, heartbeat());
	return member;
}

/** Returns the context of the read's batch. */
function read(member, requestId = 9) {
	return member.step({ kind: 'read_index', requestId, witness: null }).send[0].message.context;
}

for (const [name, member, expected] of [
	['five voters query the other followers', () => follower(), [3, 4, 5]],
	['three voters need no query', () => follower(membershipOf([1, 2, 3])), []],
	['voters without a link are not queried', () => follower(FIVE, [2, 5]), [5]],
	['no voter is queried without a link to the leader', () => follower(FIVE, [3, 4, 5]), []],
]) {
	test(`raft: witnesses: ${name}`, () => {
		const reader = member();
		read(reader);
		deepEqual(recipients(reader, 'witness_request'), expected);
	});
}

test('raft: witnesses: the offer and the replies may arrive in any order', () => {
	const member = follower();
	const first = read(member, 8);
	deepEqual([offer(member, first), confirm(member, 3, first)], [[], [{ requestId: 8, index: 1 }]]);
	const second = read(member, 9);
	deepEqual([confirm(member, 3, second), offer(member, second)], [[], [{ requestId: 9, index: 1 }]]);
});

test('raft: witnesses: replies to an earlier read, from an earlier term and from a learner do not count', () => {
	const member = follower();
	const earlier = read(member, 8);
	const context = read(member);
	offer(member, context);
	deepEqual([confirm(member, 3, earlier), confirm(member, 4, context, TERM - 1), confirm(member, 6, context)], [[], [], []]);
});

test('raft: witnesses: a joint configuration needs a quorum of both halves', () => {
	const member = follower(membershipOf([1, 2, 3, 4, 6], { votersOutgoing: [1, 2, 3, 4, 5] }));
	const context = read(member);
	offer(member, context);
	deepEqual([confirm(member, 6, context).length, confirm(member, 5, context).length], [0, 1]);
});

test('raft: witnesses: a granted read also grants the earlier ones, whose messages were lost', () => {
	const member = follower();
	const [, context] = [7, 8, 9].map((requestId) => read(member, requestId));
	offer(member, context);
	deepEqual(
		confirm(member, 3, context).map(({ requestId }) => requestId),
		[7, 8],
	);
});

test("raft: witnesses: any number of offers without witnesses cause one request for the leader's round", () => {
	const member = follower();
	for (let requestId = 1; requestId <= 100; requestId++) {
		offer(member, read(member, requestId));
	}
	member.step({ kind: 'tick' });
	member.step({ kind: 'tick' });
	equal(member.sent('forward_read').length, 1);
});
