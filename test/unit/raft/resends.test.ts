/** Proposals that are resent after a connection reset are appended at most once. */
import { deepEqual } from 'node:assert/strict';
import { test } from 'node:test';
import { SequenceWindow } from '../../../src/raft/forward-deduplicator.ts';
import { heartbeat, LoneMember } from '../../paper/lone-member.ts';

function forwardedTwice() {
	const member = new LoneMember();
	member.receive(2, 2, heartbeat());
	member.propose('a');
	const requestId = member.propose('b');
	member.outgoing.length = 0;
	const resend = () => {
		member.step({ kind: 'resend', requestId, entryKind: 1, data: Buffer.from('b') });
		return member.sent('forward_propose').map(({ to, message }) => [to, message.sequence, String(message.proposals)]);
	};
	return { member, resend };
}

const admitted = (sequences) => {
	const window = new SequenceWindow();
	return sequences.filter((sequence) => window.admit(sequence));
};

test('raft: resends: a proposal keeps its sequence number', () => deepEqual(forwardedTwice().resend(), [[2, 2, 'b']]));

test('raft: resends: a proposal is not resent in a later term, even to the same member', () => {
	const { member, resend } = forwardedTwice();
	member.receive(2, 3, heartbeat());
	deepEqual(resend(), []);
});

test('raft: resends: a rejected proposal is not resent', () => {
	const { member, resend } = forwardedTwice();
	member.receive(2, 2, { kind: 'forward_refused', boot: 7, sequence: 2, count: 1, code: 0 });
	deepEqual(resend(), []);
});

test('raft: resends: the leader admits each skipped sequence number once', () => deepEqual(admitted([1, 4, 1, 2, 4, 2, 3, 3, 5]), [1, 4, 2, 3, 5]));

test('raft: resends: the leader forgets the oldest numbers of a large gap', () =>
	deepEqual(admitted([2 ** 40, 1, 2 ** 40 - 1]), [2 ** 40, 2 ** 40 - 1]));

test('raft: resends: pending reads are retried when the connection to the leader is restored', () => {
	const { member } = forwardedTwice();
	member.step({ kind: 'read_index', requestId: 9, witness: null });
	member.step({ kind: 'link_up', member: 3 });
	member.step({ kind: 'link_up', member: 2 });
	deepEqual([member.sent('forward_read').length, member.sent('read_request').length], [1, 1]);
});
