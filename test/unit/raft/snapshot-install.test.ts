import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import type { Index, Slot, Term } from '../../../src/base/brand.ts';
import type { RaftInput } from '../../../src/raft/input.ts';
import { NO_MARK } from '../../../src/raft/state.ts';
import { accepted, append, heartbeat, LoneMember, membershipOf, voteRequest } from '../../paper/lone-member.ts';

function snapshot(index: number, term: number, leaderTerm = 3, from = 2): RaftInput {
	return {
		kind: 'snapshot_received',
		from: from as Slot,
		leaderTerm: leaderTerm as Term,
		index: index as Index,
		term: term as Term,
		path: `s${index}`,
	};
}

/** A follower in term 3 that has just received a snapshot at index 20. */
function installing(): LoneMember {
	const member = new LoneMember({ terms: [1, 1, 2], commit: 1, term: 3, config: { preVote: true } });
	member.receive(2, 3, heartbeat());
	member.step(snapshot(20, 3));
	return member;
}

test('raft: snapshot install: the restore starts only after the mark is fsynced', () => {
	const member = installing();
	deepEqual(member.batches.at(-1)?.mark, { index: 20, term: 3 });
	deepEqual(member.fsync().restore, { index: 20, term: 3, path: 's20' });
});

test('raft: snapshot install: the log is reset after the restore, and the leader is notified after that fsync', () => {
	const member = installing();
	member.fsync();
	const { persist } = member.step({ kind: 'restored', index: 20 as Index, term: 3 as Term, membership: membershipOf([1, 2, 3]) });
	deepEqual(persist?.resetTo, { index: 20, term: 3 });
	equal(member.sent('append_accepted').length, 0);
	member.fsync();
	deepEqual(
		member.sent('append_accepted').map(({ to, message }) => [to, message.match]),
		[[2, 20]],
	);
	const { last, commit, applied } = member.core.status();
	deepEqual([last, commit, applied], [20, 20, 20]);
});

test('raft: snapshot install: replication resumes immediately afterwards', () => {
	const member = installing();
	member.fsync();
	member.step({ kind: 'restored', index: 20 as Index, term: 3 as Term, membership: membershipOf([1, 2, 3]) });
	member.receive(2, 3, append(20, 3, [3], 21));
	member.fsyncAll();
	deepEqual(
		member.sentToStore.map(({ index }) => index),
		[21],
	);
});

test('raft: snapshot install: nothing is appended, committed or applied during the install', () => {
	const member = installing();
	member.receive(2, 3, append(3, 2, [3], 4));
	member.receive(2, 3, heartbeat(3));
	const { last, commit } = member.core.status();
	deepEqual([last, commit, member.sentToStore.length], [3, 1, 0]);
});

test('raft: snapshot install: during the install, the member votes and replies to heartbeats but does not campaign', () => {
	const member = installing();
	member.tick(60);
	equal(member.core.status().role, 'follower');
	member.receive(3, 4, voteRequest(30, 3));
	member.fsyncAll();
	equal(member.sent('vote_reply')[0]?.message.granted, true);
	member.receive(3, 4, heartbeat());
	equal(member.sent('heartbeat_status').at(-1)?.term, 4);
});

test('raft: snapshot install: if the leader changes during the install, the new leader is notified', () => {
	const member = installing();
	member.fsync();
	member.receive(3, 4, heartbeat());
	member.step({ kind: 'restored', index: 20 as Index, term: 3 as Term, membership: membershipOf([1, 2, 3]) });
	member.fsyncAll();
	deepEqual(
		member.sent('append_accepted').map(({ to, term }) => [to, term]),
		[[3, 4]],
	);
});

test('raft: snapshot install: a snapshot from a stale leader is discarded', () => {
	const member = new LoneMember({ term: 5 });
	deepEqual(member.step(snapshot(20, 3)).discard, ['s20']);
});

test('raft: snapshot install: a snapshot that is not ahead of the commit index is discarded and acknowledged', () => {
	const member = new LoneMember({ terms: [1, 1, 1], commit: 3, term: 3 });
	const { discard, send } = member.step(snapshot(3, 1));
	deepEqual(discard, ['s3']);
	deepEqual(
		send.map(({ message }) => message),
		[accepted(3)],
	);
});

test('raft: snapshot install: a snapshot whose entry is already in the log only advances the commit index', () => {
	const member = new LoneMember({ terms: [1, 1, 1], commit: 1, term: 3 });
	const { discard, persist } = member.step(snapshot(3, 1));
	deepEqual([discard, persist?.mark ?? null, member.core.status().commit], [['s3'], null, 3]);
});

test('raft: snapshot install: a second snapshot during an install is discarded', () => {
	deepEqual(installing().step(snapshot(30, 3)).discard, ['s30']);
});

test('raft: snapshot install: a snapshot from a newer leader makes the member follow that leader', () => {
	const member = new LoneMember({ term: 3 });
	member.step(snapshot(20, 5, 6, 3));
	const { term, leader } = member.core.status();
	deepEqual([term, leader], [6, 3]);
});

const FAILED: RaftInput = { kind: 'restore_failed', index: 20 as Index, term: 3 as Term };

test('raft: snapshot install: a failed install changes nothing and clears its mark', () => {
	const member = installing();
	member.fsync();
	deepEqual(member.step(FAILED).persist?.mark, NO_MARK);
	member.fsyncAll();
	const { last, commit } = member.core.status();
	deepEqual([last, commit, member.sent('append_accepted').length], [3, 1, 0]);
});

test('raft: snapshot install: after a failed install, the next snapshot is accepted only after a backoff', () => {
	const member = installing();
	member.fsync();
	member.step(FAILED);
	member.fsyncAll();
	deepEqual(member.step(snapshot(30, 3)).discard, ['s30'], 'too soon');
	member.receive(2, 3, append(20, 3, [3], 21));
	equal(member.sent('append_rejected').length, 0, 'the leader must not send another yet');
	for (let i = 0; i < 100; i++) {
		member.receive(2, 3, heartbeat());
		member.tick();
	}
	member.receive(2, 3, append(20, 3, [3], 21));
	equal(member.sent('append_rejected').length, 1);
	member.step(snapshot(31, 3));
	deepEqual(member.fsync().restore, { index: 31, term: 3, path: 's31' });
});

test('raft: snapshot install: the backoff grows with consecutive failures, up to a limit', () => {
	const member = installing();
	const waits: number[] = [];
	for (let index = 20; index < 25; index++) {
		member.fsync();
		member.step({ kind: 'restore_failed', index: index as Index, term: 3 as Term });
		member.fsyncAll();
		const next = snapshot(index + 1, 3);
		let ticks = 0;
		while (member.step(next).discard.length > 0) {
			member.receive(2, 3, heartbeat());
			member.tick();
			ticks++;
		}
		waits.push(ticks);
	}
	deepEqual(waits, [100, 200, 200, 200, 200]);
});
