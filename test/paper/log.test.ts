import { deepEqual, equal, throws } from 'node:assert/strict';
import { test } from 'node:test';
import { accepted, append, heartbeat, LoneMember } from './lone-member.ts';

function terms(member: LoneMember): readonly number[] {
	return member.log.map(({ term }) => term);
}

test('paper: 5.3: a leader appends a command and sends it to all followers before its own fsync', () => {
	const member = new LoneMember().lead();
	member.receive(2, 2, accepted(2));
	member.receive(3, 2, accepted(2));
	member.outgoing.length = 0;
	member.propose('hello');
	deepEqual(
		member.sent('append_request').map(({ to, message }) => [to, message.previousIndex, message.entries.map(({ data }) => data.toString())]),
		[2, 3].map((to) => [to, 2, ['hello']]),
	);
	equal(member.batches.length, 1);
});

for (const [size, acks, isCommitted] of [
	[1, 0, true],
	[3, 0, false],
	[3, 1, true],
	[5, 1, false],
	[5, 2, true],
	[7, 2, false],
	[7, 3, true],
] as const) {
	test(`paper: 5.3: in a cluster of ${size}, an entry stored on the leader and ${acks} followers is ${isCommitted ? '' : 'not '}committed`, () => {
		const member = new LoneMember({ size }).lead();
		member.propose();
		member.fsyncAll();
		for (let i = 0; i < acks; i++) {
			member.receive(i + 2, 2, accepted(3));
		}
		equal(member.core.status().commit === 3, isCommitted);
	});
}

test('paper: 5.3: committing an entry commits all preceding entries, including those of earlier leaders, and they are applied in order', () => {
	const member = new LoneMember({ terms: [1, 2, 3] }).lead();
	equal(member.core.status().commit, 1);
	const output = member.receive(2, 4, accepted(4));
	equal(member.core.status().commit, 4);
	// After a restart the older entries are not in memory, so they are read from the log first.
	deepEqual(output.fetch, [{ member: 0, lo: 2, hi: 4 }]);
});

test('paper: 5.3: a follower rejects an append if its log lacks the preceding entry', () => {
	for (const [previous, previousTerm] of [
		[3, 2],
		[2, 1],
		[4, 2],
	] as const) {
		const member = new LoneMember({ terms: [1, 2] });
		const { send } = member.receive(2, 2, append(previous, previousTerm, [2]));
		equal(send[0]?.message.kind, 'append_rejected');
		deepEqual(terms(member), [1, 2]);
	}
});

for (const [own, previous, previousTerm, sent, result] of [
	[[1, 2], 2, 2, [3], [1, 2, 3]],
	[[1, 2], 1, 1, [3, 4], [1, 3, 4]],
	[[1], 1, 1, [3, 4], [1, 3, 4]],
	[[1, 2], 1, 1, [2], [1, 2]],
	[[1, 2, 2], 1, 1, [2], [1, 2, 2]],
	[[1, 2, 2, 2], 2, 2, [2, 3], [1, 2, 2, 3]],
	[[1, 3, 3], 1, 1, [4], [1, 4]],
] as const) {
	test(`paper: 5.3: a follower with terms ${own.join(' ')} that receives ${sent.join(' ')} after entry ${previous} ends with ${result.join(' ')}`, () => {
		const member = new LoneMember({ terms: own, term: 4 });
		member.receive(2, 4, append(previous, previousTerm, sent));
		deepEqual(terms(member), result);
	});
}

test('paper: figure 2: a stale append does not truncate the entries of a newer one', () => {
	const member = new LoneMember();
	member.receive(2, 1, append(1, 1, [1, 1, 1]));
	member.receive(2, 1, append(1, 1, [1]));
	deepEqual(terms(member), [1, 1, 1, 1]);
});

for (const [sent, leaderCommit, commit] of [
	[[2], 2, 2],
	[[2], 5, 2],
	[[2, 2], 2, 2],
	[[], 9, 1],
] as const) {
	test(`paper: figure 2: after ${sent.length} matching entries, a leader commit index of ${leaderCommit} commits up to ${commit} and no further`, () => {
		// The follower's entries beyond the append come from a former leader, and the current leader has not confirmed them.
		const member = new LoneMember({ terms: [1, 2, 2, 2], term: 2 });
		member.receive(2, 3, append(1, 1, sent, leaderCommit));
		equal(member.core.status().commit, commit);
	});
}

test('paper: figure 2: a heartbeat commits only entries that the follower has', () => {
	const member = new LoneMember({ terms: [1, 1] });
	throws(() => member.receive(2, 1, heartbeat(3)), { reason: 'log_lost' });
	equal(member.core.status().commit, 1);
	member.receive(2, 1, heartbeat(2));
	equal(member.core.status().commit, 2);
});

test('paper: figure 2: an append is acknowledged only once it is durable', () => {
	const member = new LoneMember();
	member.receive(2, 1, append(1, 1, [1]));
	equal(member.sent('append_accepted').length, 0);
	member.fsync();
	deepEqual(
		member.sent('append_accepted').map(({ message }) => message.match),
		[2],
	);
});

test('paper: 5.3, 3.5: a leader never drops entries of its own log', () => {
	const member = new LoneMember({ terms: [1, 1] }).lead();
	member.receive(2, 2, append(1, 1, [2, 2]));
	deepEqual(terms(member), [1, 1, 2]);
});

test('paper: 5.3: a rejected append is retried from where the logs may match, skipping a whole term at a time', () => {
	const member = new LoneMember({ terms: [1, 1, 4, 4, 5] }).lead();
	const { fetch } = member.receive(2, 6, { kind: 'append_rejected', rejected: 5 as never, hintIndex: 4 as never, hintTerm: 1 as never });
	deepEqual(fetch, [{ member: 2, lo: 3, hi: 6 }]);
});

test('paper: 5.4.2, figure 8: an entry of an earlier term is committed only through a later entry of the leader’s term, not by counting replicas', () => {
	const member = new LoneMember({ size: 5, terms: [1, 2], term: 3 }).lead();
	// (c) in the figure: entry 2 of term 2 is on a majority but still not committed, because S5 could overwrite it.
	member.receive(2, 4, accepted(2));
	member.receive(3, 4, accepted(2));
	equal(member.core.status().commit, 1);
	// (e): an entry of term 4 on a majority commits both.
	member.receive(2, 4, accepted(3));
	member.receive(3, 4, accepted(3));
	equal(member.core.status().commit, 3);
});

test('paper: 10.2.1: a leader counts itself toward the quorum only once it has fsynced the entry', () => {
	const member = new LoneMember({ size: 3 }).lead();
	member.propose();
	equal(member.core.status().commit, 1);
	member.receive(2, 2, accepted(3));
	equal(member.core.status().commit, 2);
	member.fsync();
	equal(member.core.status().commit, 3);
});

test('paper: 10.2.1: a majority of followers commits without the leader’s fsync, and the leader applies the entry at once', () => {
	const member = new LoneMember({ size: 3 }).lead();
	member.receive(2, 2, accepted(2));
	member.propose();
	member.receive(2, 2, accepted(3));
	member.receive(3, 2, accepted(3));
	equal(member.core.status().commit, 3);
	deepEqual(
		member.sentToStore.map(({ index }) => index),
		[2, 3],
	);
	equal(member.core.synced, 2, 'a checkpoint must not include the entry yet');
	deepEqual([member.fsync().apply, member.core.synced], [[], 3]);
});

test('paper: 5.3: a store that reports more applied entries than it was given fails an assertion', () => {
	const member = new LoneMember().lead();
	throws(() => member.step({ kind: 'applied', upTo: 9 as never, membership: null }));
});
