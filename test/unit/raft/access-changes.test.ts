/** No member may apply a change of users, roles or tenants before the leader announces its commit to all members. Member 1 is under test. */
import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { COMMAND_KIND, encodeCommand, isAccessChange } from '../../../src/protocol/command.ts';
import { ANONYMOUS } from '../../../src/state/auth/identity.ts';
import { leader } from '../../paper/leader.ts';
import { accepted, append, command, LoneMember, membershipOf } from '../../paper/lone-member.ts';

const TERM = 2;
const config = { defersCommitNotice: true, isAccessChange: (data) => Buffer.from(data).toString() === 'revoke' };
const sent = (member, kind) => member.sent(kind).map(({ to, message }) => `${message.index} to ${to}`);

function forward(member, sequence, text) {
	member.receive(2, TERM, { kind: 'forward_propose', boot: 1, sequence, kinds: [1], proposals: [Buffer.from(text)] });
	member.fsyncAll();
}

/** A leader that has fsynced a change from member 2 as entry 3. Member 4 is a learner. */
function changingLeader() {
	const member = leader({ config, membership: membershipOf([1, 2, 3], { learners: [4] }) });
	for (const slot of [2, 3, 4]) {
		member.receive(slot, TERM, accepted(2));
	}
	member.outgoing.length = 0;
	forward(member, 1, 'revoke');
	return member;
}

test('raft: access changes: neither a change nor a later write is promised', () => {
	const member = changingLeader();
	forward(member, 2, 'put');
	deepEqual(sent(member, 'commit_promise'), []);
});

test('raft: access changes: the commit is announced to every member at once', () => {
	const member = changingLeader();
	member.receive(2, TERM, accepted(3));
	deepEqual(sent(member, 'committed'), ['3 to 2', '3 to 3', '3 to 4']);
});

test('raft: access changes: promises resume after the announcement', () => {
	const member = changingLeader();
	forward(member, 2, 'put');
	member.receive(2, TERM, accepted(3));
	deepEqual(sent(member, 'commit_promise'), ['4 to 2']);
});

test('raft: access changes: a follower does not commit a change on a promise', () => {
	const member = new LoneMember({ term: TERM, config });
	member.receive(2, TERM, { ...append(1, 1, []), entries: [command(2, TERM, 'revoke')] });
	member.receive(2, TERM, { kind: 'commit_promise', index: 2 });
	member.fsyncAll();
	equal(member.core.status().commit, 1);
});

test('raft: access changes: every auth and tenant command is one, except for a login', () => {
	const origin = { slot: 1, boot: 1, requestId: 1 };
	for (const [name, kind] of Object.entries(COMMAND_KIND)) {
		const bytes = encodeCommand({ kind, origin, term: TERM, identity: ANONYMOUS, body: new Uint8Array() });
		equal(isAccessChange(bytes), /auth|tenant/.test(name) && name !== 'auth_token_assign', name);
	}
});
