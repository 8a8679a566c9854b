import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import type { Index, RequestId, Slot, Term } from '../../../src/base/brand.ts';
import type { RaftConfig } from '../../../src/raft/config.ts';
import { accepted, LoneMember, membershipOf } from '../../paper/lone-member.ts';

const JOINER = 3 as Slot;
const WITH_LEARNER = membershipOf([1, 2], { learners: [JOINER] });
const ALL_VOTERS = membershipOf([1, 2, 3]);

function write(leader: LoneMember, entries: number): void {
	for (let i = 0; i < entries; i++) {
		leader.propose();
	}
	leader.fsyncAll();
	leader.receive(2, 2, accepted(leader.log.length));
	leader.step({ kind: 'applied', upTo: leader.log.length as Index, membership: null });
}

/** The joiner is being sent a snapshot at index 4. That has taken 80 ticks, in which the log grew to index 516. */
function duringSnapshot(membership = WITH_LEARNER, config: Partial<RaftConfig> = {}): LoneMember {
	const leader = new LoneMember({ membership, config: { inflightBytesMax: 100, ...config } }).lead();
	write(leader, 1);
	write(leader, 1);
	leader.tick(10);
	leader.step({ kind: 'checkpointed', index: 3 as Index, term: 2 as Term });
	deepEqual(leader.receive(JOINER, 2, { kind: 'heartbeat_reply', read: 0 }).snapshotTo, [JOINER]);
	write(leader, 512);
	leader.tick(80);
	return leader;
}

function afterSnapshot(membership = WITH_LEARNER, config: Partial<RaftConfig> = {}): LoneMember {
	const leader = duringSnapshot(membership, config);
	leader.receive(JOINER, 2, accepted(4));
	return leader;
}

/** Acknowledges appends until the leader sends no more, and returns the joiner's last index. */
function drain(leader: LoneMember): number {
	const sent = (): number =>
		Math.max(4, ...leader.sent('append_request').map(({ to, message }) => (to === JOINER ? (message.entries.at(-1)?.index ?? 0) : 0)));
	for (let match = 0; match < sent(); ) {
		match = sent();
		leader.receive(JOINER, 2, accepted(match));
	}
	return sent();
}

function reachedEveryFiveTicks(leader: LoneMember, newEntries: number): number[] {
	return Array.from({ length: 4 }, () => {
		write(leader, newEntries);
		leader.tick(5);
		return drain(leader);
	});
}

test('raft: catch-up: a learner gets its backlog evenly, in a quarter of the time that its snapshot took', () => {
	deepEqual(reachedEveryFiveTicks(afterSnapshot(), 1), [128, 256, 384, 520]);
});

test('raft: catch-up: more writes do not prolong the pacing', () => {
	deepEqual(reachedEveryFiveTicks(afterSnapshot(), 256), [384, 768, 1_152, 1_540]);
});

test('raft: catch-up: a backlog of one append takes at most half of an election timeout', () => {
	deepEqual(reachedEveryFiveTicks(afterSnapshot(WITH_LEARNER, { appendBytesMax: 50_000 }), 1), [517, 518, 519, 520]);
});

test('raft: catch-up: a voter is not paced', () => {
	equal(drain(afterSnapshot(ALL_VOTERS)), 516);
});

test('raft: catch-up: a backlog that fits into the in-flight window is not paced', () => {
	equal(drain(afterSnapshot(WITH_LEARNER, { inflightBytesMax: 1_000_000 })), 516);
});

test('raft: catch-up: pacing ends before the leader would drop the entries that the learner needs', () => {
	const leader = afterSnapshot(WITH_LEARNER, { snapshotHoldBytes: 50_000 });
	equal(drain(leader), 4);
	leader.step({ kind: 'checkpointed', index: 516 as Index, term: 2 as Term });
	equal(drain(leader), 516);
});

test('raft: catch-up: the backlog of a paced learner is read from the log, and not kept in memory', () => {
	const leader = afterSnapshot(WITH_LEARNER, { tailSettledBytesMax: 0 });
	deepEqual(leader.tick(3).fetch, [{ member: JOINER, lo: 5, hi: 65, isPaced: true }]);
});

test('raft: catch-up: the log reads for a voter are not marked as paced', () => {
	const leader = duringSnapshot(ALL_VOTERS, { tailSettledBytesMax: 0 });
	deepEqual(leader.receive(JOINER, 2, accepted(4)).fetch, [{ member: JOINER, lo: 5, hi: 517 }]);
});

test('raft: reads: the heartbeats of a ReadIndex round go only to voters', () => {
	const leader = new LoneMember({ membership: WITH_LEARNER }).lead();
	write(leader, 1);
	leader.step({ kind: 'read_index', requestId: 99 as RequestId });
	deepEqual(
		leader.sent('heartbeat').map(({ to }) => to),
		[2],
	);
});
