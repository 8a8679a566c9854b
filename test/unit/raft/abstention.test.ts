/** Tests the rules for a member that started with an empty data directory. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CODES } from '../../../src/base/error-codes.ts';
import { append, heartbeat, LoneMember, preVoteRequest, voteRequest } from '../../paper/lone-member.ts';

const abstaining = (options = {}) => new LoneMember({ isAbstaining: true, ...options });
const grantsOf = (member, kind) => member.sent(kind).map(({ message }) => message.granted);
const apply = (member, upTo) => member.step({ kind: 'applied', upTo, membership: null });

test('raft: abstention: a candidate with entries gets neither a pre-vote nor a vote', () => {
	const member = abstaining();
	member.receive(2, 3, preVoteRequest(5, 2));
	member.receive(2, 3, voteRequest(5, 2));
	member.fsyncAll();
	assert.deepEqual([grantsOf(member, 'pre_vote_reply'), grantsOf(member, 'vote_reply')], [[false], [false]]);
});

test('raft: abstention: a vote in the first election ends it', () => {
	const member = abstaining();
	member.receive(2, 2, voteRequest(1, 1));
	member.fsyncAll();
	assert.deepEqual([grantsOf(member, 'vote_reply'), member.core.isAbstaining], [[true], false]);
});

test('raft: abstention: a pre-vote does not end it, because a minority of empty members grants those to each other', () => {
	const member = abstaining({ size: 5 });
	member.receive(2, 2, preVoteRequest(1, 1));
	assert.deepEqual([grantsOf(member, 'pre_vote_reply'), member.core.isAbstaining], [[true], true]);
});

test('raft: abstention: the first campaign begins with a pre-vote, even if pre-votes are off', () => {
	const member = abstaining({ config: { preVote: false } });
	member.tick(10);
	member.fsyncAll();
	assert.deepEqual([member.sent('pre_vote_request').length, member.sent('vote_request').length], [2, 0]);
});

test('raft: abstention: a member that has received a part of the log does not campaign', () => {
	const member = abstaining({ terms: [1, 2, 2] });
	member.tick(30);
	assert.equal(member.core.status().role, 'follower');
});

test("raft: abstention: it lasts until an entry of the leader's term is applied", () => {
	const member = abstaining();
	member.receive(2, 3, append(1, 1, [2, 3], 3));
	member.fsyncAll();
	apply(member, 2);
	assert.equal(member.core.isAbstaining, true);
	assert.deepEqual(apply(member, 3).role, { role: 'follower', term: 3, leader: 2 });
	assert.equal(member.core.isAbstaining, false);
});

test('raft: abstention: proposals are refused, so that the member cannot publish its name', () => {
	const member = abstaining();
	member.receive(2, 3, heartbeat());
	const { refused } = member.step({ kind: 'propose', onlyTerm: null, requestId: 1, entryKind: 1, data: Buffer.from('x') });
	assert.deepEqual(refused, [{ requestId: 1, code: CODES.no_leader.code }]);
});

test('raft: abstention: no read is confirmed', () => {
	const member = abstaining();
	member.receive(2, 3, heartbeat(0, 7));
	member.receive(3, 3, { kind: 'witness_request', context: 1 });
	assert.deepEqual([member.sent('heartbeat_status')[0].message.read, member.sent('witness_reply')], [0, []]);
});
