/** Commit promises, and the reads that must account for them. Member 1 is under test. */
import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { leader, propose } from '../../paper/leader.ts';
import { accepted, append, heartbeat, LoneMember, membershipOf } from '../../paper/lone-member.ts';

const TERM = 2;
const status = (read, match, hasWatchers = true) => ({ kind: 'heartbeat_status', read, match, hasWatchers });
const promise = (index) => ({ kind: 'commit_promise', index });
const read = (member, witness = null) => member.step({ kind: 'read_index', requestId: 9, witness });
const promisesOf = (member) => member.sent('commit_promise').map(({ to, message }) => [to, message.index]);
const repliesOf = (member) => member.sent('read_reply').map(({ message }) => message.index);

/** A leader that has committed entry 2. Its other members are up to date, and have watchers. */
function watchedLeader(membership = membershipOf([1, 2, 3]), hasWatchers = true) {
	const member = leader({ membership });
	for (const slot of [...membership.voters.slice(1), ...membership.learners]) {
		member.receive(slot, TERM, accepted(2));
		member.receive(slot, TERM, status(0, 2, hasWatchers));
	}
	member.outgoing.length = 0;
	return member;
}

function write(member) {
	member.propose();
	member.fsyncAll();
	return member;
}

/** A follower of member 2, which has received entries 2 and 3 and has not fsynced them. */
function follower(terms = [TERM, TERM]) {
	const member = new LoneMember({ term: TERM });
	member.receive(2, TERM, append(1, 1, terms));
	return member;
}

test('raft: promises: the leader promises an entry when it has fsynced it', () => {
	const member = watchedLeader();
	member.propose();
	deepEqual([promisesOf(member), member.core.awaitsStorage], [[], true]);
	member.fsyncAll();
	deepEqual(promisesOf(member).flat(), [2, 3, 3, 3]);
});

test("raft: promises: without the leader's fsync, one follower's acknowledgment allows a promise to the other", () => {
	const member = watchedLeader();
	member.propose();
	member.receive(2, TERM, accepted(3));
	deepEqual(promisesOf(member), [[3, 3]]);
});

test('raft: promises: with five voters, a promise needs one more acknowledgment', () => {
	const member = write(watchedLeader(membershipOf([1, 2, 3, 4, 5])));
	deepEqual(promisesOf(member), []);
	member.receive(2, TERM, accepted(3));
	deepEqual(promisesOf(member).flat(), [3, 3, 4, 3, 5, 3]);
});

test('raft: promises: without watchers, promises are made only for forwarded writes, and then to all followers', () => {
	const member = write(watchedLeader(undefined, false));
	deepEqual(promisesOf(member), []);
	member.receive(3, TERM, { kind: 'forward_propose', boot: 1, sequence: 1, kinds: [1], proposals: [Buffer.from('x')] });
	member.fsyncAll();
	deepEqual(promisesOf(member).flat(), [3, 3, 2, 3, 3, 4, 2, 4]);
});

test("raft: promises: the leader's local reads wait for a forwarded write that commits without a promise", () => {
	const member = watchedLeader(undefined, false);
	member.receive(3, TERM, { kind: 'forward_propose', boot: 1, sequence: 1, kinds: [1], proposals: [Buffer.from('x')] });
	member.step(...[2, 3].map((from) => ({ kind: 'received', envelope: { from, to: 1, term: TERM, message: accepted(3) } })));
	deepEqual([promisesOf(member), member.core.promised], [[], 3]);
});

test("raft: promises: the leader's local reads do not wait for its own clients' writes", () => {
	const member = write(watchedLeader(undefined, false));
	member.receive(2, TERM, accepted(3));
	equal(member.core.promised, 0);
});

test('raft: promises: a follower that has missed three heartbeats gets none', () => {
	const member = watchedLeader();
	for (let i = 0; i < 3; i++) {
		member.step({ kind: 'tick' });
		member.receive(2, TERM, status(0, 2));
	}
	deepEqual(promisesOf(write(member)), [[2, 3]]);
});

test('raft: promises: a learner gets none', () => {
	const member = watchedLeader(membershipOf([1, 2, 3], { learners: [4] }));
	deepEqual(promisesOf(write(member)), [
		[2, 3],
		[3, 3],
	]);
});

test('raft: promises: none is made while a membership change is pending', () => {
	const member = watchedLeader();
	propose(member, 'change');
	deepEqual(promisesOf(write(member)), []);
});

test('raft: promises: a promise replaces the commit notice', () => {
	const member = write(watchedLeader());
	member.receive(2, TERM, accepted(3));
	member.receive(3, TERM, accepted(3));
	deepEqual(member.sent('committed'), []);
});

test('raft: promises: a follower commits when it has both the promise and its own fsync', () => {
	const member = follower();
	member.receive(2, TERM, promise(2));
	deepEqual([member.core.status().commit, member.core.awaitsStorage], [1, true]);
	member.fsyncAll();
	equal(member.core.status().commit, 2);
	member.receive(2, TERM, promise(3));
	equal(member.core.status().commit, 3);
});

test('raft: promises: a promise does not commit the entries of an earlier term by themselves', () => {
	const member = follower([1, 1]);
	member.receive(2, TERM, promise(4));
	member.fsyncAll();
	equal(member.core.status().commit, 1);
});

test('raft: promises: a promise ends with its term', () => {
	const member = follower();
	member.receive(2, TERM, promise(3));
	member.receive(3, TERM + 1, append(1, 1, [TERM + 1]));
	member.fsyncAll();
	equal(member.core.status().commit, 1);
});

test('raft: promises: a heartbeat reply reports only fsynced entries', () => {
	const member = follower();
	member.receive(2, TERM, heartbeat());
	member.fsyncAll();
	member.receive(2, TERM, heartbeat());
	deepEqual(
		member.sent('heartbeat_status').map(({ message }) => message.match),
		[0, 3],
	);
});

test('raft: promises: reads: a quorum of replies is not enough while a silent follower has a promise', () => {
	const member = write(watchedLeader());
	read(member);
	deepEqual(member.receive(2, TERM, status(1, 2)).granted, []);
	deepEqual(member.receive(3, TERM, status(1, 3)).granted, [{ requestId: 9, index: 3 }]);
});

test('raft: promises: reads: no fsync is awaited once all followers report that they lack the entry', () => {
	const member = write(watchedLeader());
	read(member);
	member.receive(2, TERM, status(1, 2));
	deepEqual(member.receive(3, TERM, status(1, 2)).granted, [{ requestId: 9, index: 2 }]);
});

test('raft: promises: reads: a reply without a match index does not release a promise', () => {
	const member = write(watchedLeader());
	read(member);
	member.receive(2, TERM, status(1, 2));
	deepEqual(member.receive(3, TERM, { kind: 'heartbeat_reply', read: 1 }).granted, []);
	deepEqual(member.receive(2, TERM, accepted(3)).granted, [{ requestId: 9, index: 3 }]);
});

test("raft: promises: reads: a follower's request is granted at once, at the highest promised index", () => {
	const member = write(watchedLeader());
	member.receive(2, TERM, { kind: 'forward_read', context: 1 });
	deepEqual([repliesOf(member), member.sent('heartbeat')], [[3], []]);
});

test("raft: promises: reads: a follower's fsynced index caps its own promise", () => {
	const member = write(watchedLeader(membershipOf([1, 2])));
	member.receive(2, TERM, { kind: 'read_request', context: 1, match: 2, membershipIndex: 0 });
	member.receive(2, TERM, { kind: 'read_request', context: 2, match: 3, membershipIndex: 0 });
	deepEqual(repliesOf(member), [2, 3]);
});

test("raft: promises: reads: a follower's fsynced index does not cap the promise of another", () => {
	const member = write(watchedLeader());
	member.receive(2, TERM, { kind: 'read_request', context: 1, match: 2, membershipIndex: 0 });
	deepEqual(repliesOf(member), [3]);
});

test('raft: promises: reads: the leader makes an offer only in its own term and configuration, and without an uncommitted promise', () => {
	const membership = membershipOf([1, 2, 3, 4, 5]);
	const member = watchedLeader(membership);
	const request = (context, term, membershipIndex) => member.receive(2, term, { kind: 'read_request', context, match: 2, membershipIndex });
	request(1, TERM, membership.index);
	request(2, TERM - 1, membership.index);
	request(3, TERM, membership.index + 1);
	write(member).receive(3, TERM, accepted(3));
	request(4, TERM, membership.index);
	deepEqual(
		member.sent('read_offer').map(({ message }) => message),
		[{ kind: 'read_offer', context: 1, index: 2 }],
	);
});

for (const [name, membership, from, term] of [
	['a learner', membershipOf([1, 2, 3], { learners: [4] }), 4, TERM],
	['an earlier term', membershipOf([1, 2, 3]), 2, TERM - 1],
	['one of five voters', membershipOf([1, 2, 3, 4, 5]), 2, TERM],
]) {
	test(`raft: promises: reads: a request or witness of ${name} needs a round of heartbeats`, () => {
		const member = watchedLeader(membership);
		member.receive(from, term, { kind: 'forward_read', context: 1 });
		deepEqual([repliesOf(member), read(member, { member: from, term }).granted], [[], []]);
	});
}
