/** How followers learn the commit index: from the next append, or sooner if one of their clients is waiting for it. */
import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import type { Index, Term } from '../../../src/base/brand.ts';
import { accepted, append, LoneMember, membershipOf } from '../../paper/lone-member.ts';

/** Member 3 is a learner, so it gets no commit promise in place of a notice. */
const WITH_LEARNER = membershipOf([1, 2], { learners: [3] });

/** A leader in term 2. All followers have its entry 2 and know that it is committed. */
function leader(membership = membershipOf([1, 2, 3])): LoneMember {
	const member = new LoneMember({ membership, config: { defersCommitNotice: true } }).lead();
	for (const follower of [2, 3]) {
		member.receive(follower, 2, accepted(2));
	}
	member.step({ kind: 'notify_commit', upTo: 2 as Index });
	member.outgoing.length = 0;
	return member;
}

function notices(member: LoneMember): readonly (readonly number[])[] {
	return member.sent('committed').map(({ to, message }) => [to, message.index]);
}

test('raft: commit notice: followers without waiting clients get the commit index with the next append', () => {
	const member = leader();
	member.propose();
	member.fsyncAll();
	equal(member.receive(2, 2, accepted(3)).unsentCommit, 3);
	member.receive(3, 2, accepted(3));
	deepEqual(notices(member), []);
	member.outgoing.length = 0;
	member.propose();
	deepEqual(
		member.sent('append_request').map(({ to, message }) => [to, message.commit]),
		[
			[2, 3],
			[3, 3],
		],
	);
	equal(member.step().unsentCommit, null);
});

test('raft: commit notice: without an append, the notice is sent once when the delay expires', () => {
	const member = leader();
	member.propose();
	member.fsyncAll();
	member.receive(2, 2, accepted(3));
	equal(member.step({ kind: 'notify_commit', upTo: 3 as Index }).unsentCommit, null);
	deepEqual(notices(member), [[2, 3]], 'the other follower is not known to have the entry');
	member.receive(3, 2, accepted(3));
	member.step({ kind: 'notify_commit', upTo: 3 as Index });
	deepEqual(notices(member), [
		[2, 3],
		[3, 3],
	]);
});

test('raft: commit notice: a follower is notified at once of an entry that its client is waiting for', () => {
	const member = leader(WITH_LEARNER);
	member.receive(3, 2, { kind: 'forward_propose', boot: 99, sequence: 1, kinds: [1], proposals: [Buffer.from('x')] });
	member.fsyncAll();
	member.receive(3, 2, accepted(3));
	member.receive(2, 2, accepted(3));
	deepEqual(notices(member), [[3, 3]]);
});

test("raft: commit notice: a follower is notified at once of the index that its client's read needs", () => {
	const member = leader();
	member.propose();
	member.fsyncAll();
	member.receive(2, 2, accepted(3));
	member.receive(2, 2, { kind: 'forward_read', context: 5 });
	const [heartbeat] = member.sent('heartbeat').slice(-1);
	member.receive(3, 2, { kind: 'heartbeat_reply', read: heartbeat?.message.read ?? 0 });
	deepEqual(
		member.sent('read_reply').map(({ to, message }) => [to, message.index]),
		[[2, 3]],
	);
	equal(member.core.status().commit, 3);
	deepEqual(
		[...notices(member), ...member.sent('heartbeat').map(({ to, message }) => [to, message.commit])].some(([to, index]) => to === 2 && index === 3),
		true,
	);
});

/** Entry 3 comes from a client of member 3, and is committed without that member's acknowledgment. */
function committedWithoutWriter(): LoneMember {
	const member = leader(WITH_LEARNER);
	member.receive(3, 2, { kind: 'forward_propose', boot: 99, sequence: 1, kinds: [1], proposals: [Buffer.from('x')] });
	member.fsyncAll();
	member.receive(2, 2, accepted(3));
	return member;
}

test('raft: commit notice: a follower with a waiting client is notified once before it has acknowledged the entry', () => {
	const member = committedWithoutWriter();
	member.step();
	member.receive(3, 2, { kind: 'heartbeat_reply', read: 0 });
	deepEqual(notices(member), [[3, 3]]);
});

test('raft: commit notice: an early notice is repeated after the acknowledgment, because it may have overtaken the entry', () => {
	const member = committedWithoutWriter();
	member.outgoing.length = 0;
	member.receive(3, 2, accepted(3));
	deepEqual(notices(member), [[3, 3]]);
});

test('raft: commit notice: a follower ignores an early notice unless it has that very entry', () => {
	const commitAfter = (terms: readonly number[]): number => {
		const member = new LoneMember();
		member.receive(2, 2, append(1, 1, terms, 1));
		member.receive(2, 2, { kind: 'committed', index: 2 as Index, entryTerm: 2 as Term });
		return member.core.status().commit;
	};
	deepEqual([[], [1], [2]].map(commitAfter), [1, 1, 2]);
});
