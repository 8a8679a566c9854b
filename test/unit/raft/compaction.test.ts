import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import type { Index, Slot, Term } from '../../../src/base/brand.ts';
import type { RaftConfig } from '../../../src/raft/config.ts';
import { accepted, LoneMember } from '../../paper/lone-member.ts';

/** A leader with ten entries, all committed and applied. Member 2 has all of them, and member 3 has none. */
function leaderOfTen(config: Partial<RaftConfig> = {}): LoneMember {
	const member = new LoneMember({ config: { checkQuorum: true, ...config } }).lead();
	for (let i = 3; i <= 10; i++) {
		member.propose();
	}
	member.fsyncAll();
	member.receive(2, 2, accepted(10));
	member.step({ kind: 'applied', upTo: 10 as Index, membership: null });
	// The next batch stores the commit index 10 in the log.
	member.propose();
	member.fsyncAll();
	return member;
}

function checkpoint(member: LoneMember, index: number): Index | null {
	return member.step({ kind: 'checkpointed', index: index as Index, term: 2 as Term }).compact;
}

test('raft: compaction: a follower compacts up to the checkpoint minus the catch-up entries', () => {
	const member = new LoneMember({ terms: [1, 1, 1, 1, 1, 1], commit: 6, config: { catchUpEntries: 2 } });
	equal(checkpoint(member, 5), null);
	member.receive(2, 2, { kind: 'append_request', previousIndex: 6 as Index, previousTerm: 1 as Term, entries: [], commit: 6 as Index });
	equal(checkpoint(member, 5), 3);
	equal(checkpoint(member, 5), null);
});

test('raft: compaction: the log is never compacted beyond its stored commit index', () => {
	const member = new LoneMember({ size: 1 });
	member.fsyncAll();
	member.step({ kind: 'applied', upTo: 2 as Index, membership: null });
	member.propose();
	member.fsyncAll();
	member.step({ kind: 'applied', upTo: 3 as Index, membership: null });
	// Entry 3 was committed after its batch was written with commit index 2.
	equal(checkpoint(member, 3), 2);
});

test('raft: compaction: entries that an active follower needs are retained', () => {
	const member = leaderOfTen();
	member.receive(3, 2, accepted(4));
	equal(checkpoint(member, 10), 4);
});

test('raft: compaction: a follower that is inactive for an election timeout does not delay compaction', () => {
	const member = leaderOfTen();
	member.receive(3, 2, accepted(4));
	for (let i = 0; i < 10; i++) {
		member.receive(2, 2, { kind: 'heartbeat_reply', read: 0 });
		member.tick();
	}
	equal(checkpoint(member, 10), 10);
});

test('raft: compaction: an inactive follower gets no snapshot until it responds', () => {
	const member = leaderOfTen();
	for (let i = 0; i < 10; i++) {
		member.receive(2, 2, { kind: 'heartbeat_reply', read: 0 });
		member.tick();
	}
	checkpoint(member, 10);
	equal(member.tick().snapshotTo.length, 0);
	const { snapshotTo } = member.receive(3, 2, { kind: 'append_rejected', rejected: 1 as Index, hintIndex: 0 as Index, hintTerm: 0 as Term });
	equal(snapshotTo[0], 3 as Slot);
	// No second snapshot is requested until the peer actor has finished the first.
	equal(member.receive(3, 2, { kind: 'heartbeat_reply', read: 0 }).snapshotTo.length, 0);
});

test('raft: compaction: it waits until snapshotCount entries can be dropped', () => {
	const entries = Array.from({ length: 12 }, () => 1);
	const member = new LoneMember({ terms: entries, commit: 12, config: { snapshotCount: 4, catchUpEntries: 2 } });
	member.receive(2, 2, { kind: 'append_request', previousIndex: 12 as Index, previousTerm: 1 as Term, entries: [], commit: 12 as Index });
	equal(checkpoint(member, 5), null);
	equal(checkpoint(member, 6), 4);
});

test('raft: compaction: another snapshotCount entries must be applied before the next compaction', () => {
	const entries = Array.from({ length: 12 }, () => 1);
	const member = new LoneMember({ terms: entries, commit: 12, config: { snapshotCount: 4, catchUpEntries: 2 } });
	member.receive(2, 2, { kind: 'append_request', previousIndex: 12 as Index, previousTerm: 1 as Term, entries: [], commit: 12 as Index });
	checkpoint(member, 7);
	equal(checkpoint(member, 10), null);
	equal(checkpoint(member, 11), 9);
});

test('raft: compaction: failed snapshots are retried with exponential backoff until one succeeds', () => {
	const member = leaderOfTen();
	for (let i = 0; i < 10; i++) {
		member.receive(2, 2, { kind: 'heartbeat_reply', read: 0 });
		member.tick();
	}
	checkpoint(member, 10);
	member.receive(3, 2, { kind: 'append_rejected', rejected: 1 as Index, hintIndex: 0 as Index, hintTerm: 0 as Term });
	/** Counts the ticks until the leader requests another snapshot, while the member responds on every tick. */
	const ticksToNext = (): number => {
		let isRequested = member.receive(3, 2, { kind: 'heartbeat_reply', read: 0 }).snapshotTo.length > 0;
		let ticks = 0;
		for (; !isRequested && ticks < 1_000; ticks++) {
			member.receive(2, 2, { kind: 'heartbeat_reply', read: 0 });
			member.receive(3, 2, { kind: 'heartbeat_reply', read: 0 });
			isRequested = member.tick().snapshotTo.length > 0;
		}
		return ticks;
	};
	const ended = (ok: boolean): void => void member.step({ kind: 'snapshot_sent', to: 3 as Slot, index: 10 as Index, ok });
	const waits = Array.from({ length: 7 }, () => {
		ended(false);
		return ticksToNext();
	});
	deepEqual(waits, [0, 20, 40, 80, 160, 160, 160]);
	ended(false);
	member.step({ kind: 'link_down', member: 3 as Slot });
	equal(ticksToNext(), 0, 'a lost connection resets the backoff');
	ended(true);
	const lost = member.receive(3, 2, { kind: 'append_rejected', rejected: 10 as Index, hintIndex: 0 as Index, hintTerm: 0 as Term });
	equal(lost.snapshotTo.length, 1);
});

/** Advances time. Only member 2 responds. */
function tickWithoutThird(member: LoneMember, ticks: number): void {
	for (let i = 0; i < ticks; i++) {
		member.receive(2, 2, { kind: 'heartbeat_reply', read: 0 });
		member.tick();
	}
}

/** A leader that requested a snapshot for member 3 at index 10, and has since applied the entries up to 20. Member 3 has become inactive. */
function leaderWithSnapshot(config: Partial<RaftConfig> = {}): LoneMember {
	const member = leaderOfTen(config);
	tickWithoutThird(member, 10);
	checkpoint(member, 10);
	member.receive(3, 2, { kind: 'append_rejected', rejected: 1 as Index, hintIndex: 0 as Index, hintTerm: 0 as Term });
	for (let i = 12; i <= 20; i++) {
		member.propose();
	}
	member.fsyncAll();
	member.receive(2, 2, accepted(20));
	member.step({ kind: 'applied', upTo: 20 as Index, membership: null });
	member.propose();
	member.fsyncAll();
	tickWithoutThird(member, 10);
	return member;
}

test('raft: compaction: the entries after a snapshot are retained through an outage of 120 election timeouts', () => {
	const member = leaderWithSnapshot();
	tickWithoutThird(member, 1_189);
	equal(checkpoint(member, 20), null);
	tickWithoutThird(member, 1);
	equal(checkpoint(member, 20), 20);
});

test('raft: compaction: the entries after a snapshot are not retained beyond the byte limit', () => {
	equal(checkpoint(leaderWithSnapshot({ snapshotHoldBytes: 500 }), 20), 20);
});

test('raft: compaction: the entries after a failed snapshot are not retained', () => {
	const member = leaderWithSnapshot();
	member.step({ kind: 'snapshot_sent', to: 3 as Slot, index: 10 as Index, ok: false });
	equal(checkpoint(member, 20), 20);
});

test('raft: compaction: the entries after an installed snapshot are retained until the follower has caught up', () => {
	const member = leaderWithSnapshot();
	member.receive(3, 2, accepted(12));
	tickWithoutThird(member, 10);
	equal(checkpoint(member, 15), 12);
	member.receive(3, 2, accepted(16));
	tickWithoutThird(member, 10);
	deepEqual([checkpoint(member, 16), checkpoint(member, 20)], [16, 20]);
});

/** Proposes 1 MiB entries, each followed by a checkpoint. Returns how many entries the log retains at each compaction. */
function keptOfMegabytes(member: LoneMember, confirm: (index: number) => void): number[] {
	const megabyte = 'x'.repeat(2 ** 20);
	const kept: number[] = [];
	for (let i = 3; i <= 50; i++) {
		member.propose(megabyte);
		confirm(i);
		member.fsyncAll();
		member.step({ kind: 'applied', upTo: i as Index, membership: null });
		const upTo = checkpoint(member, i);
		if (upTo !== null) {
			kept.push(i - upTo);
		}
	}
	return kept;
}

const MANY_KEPT = { snapshotCount: 10_000, catchUpEntries: 1_000 };

test('raft: compaction: with large entries, the log retains fewer and compacts sooner', () => {
	const member = new LoneMember({ size: 2, config: MANY_KEPT }).lead();
	member.receive(2, 2, accepted(2));
	member.step({ kind: 'applied', upTo: 2 as Index, membership: null });
	const kept = keptOfMegabytes(member, (index) => member.receive(2, 2, accepted(index)));
	deepEqual(kept, [8, 8]);
});

test('raft: compaction: a single member retains only the large entry beyond its stored commit index', () => {
	const member = new LoneMember({ size: 1, config: MANY_KEPT });
	member.propose();
	member.fsyncAll();
	const kept = keptOfMegabytes(member, () => {});
	deepEqual(kept, Array(11).fill(1));
});
