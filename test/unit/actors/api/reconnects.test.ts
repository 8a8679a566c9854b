/** What an API worker repeats when it regains contact with a leader. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { COMMAND_KIND } from '../../../../src/protocol/command.ts';
import { ApiHarness, NO_MEMBER } from './api-harness.ts';

const OTHER = 1;

function withForwardedPut() {
	const harness = new ApiHarness();
	const clientCall = { isOver: false };
	harness.leader(OTHER);
	harness.actor.worker.propose(
		COMMAND_KIND.put,
		Buffer.from('put'),
		Object.assign(() => {}, { clientCall }),
	);
	const { requestId, entryKind, data } = harness.takeProposal();
	return { harness, clientCall, resend: { kind: 'resend', requestId, entryKind, data } };
}

test('api: reconnects: a proposal in flight is resent unchanged', () => {
	const { harness, resend } = withForwardedPut();
	harness.actor.receive({ kind: 'leader_reconnected' });
	assert.deepEqual(harness.take('resend'), [resend]);
});

test('api: reconnects: a proposal is resent after a failed campaign against the same leader', () => {
	const { harness, resend } = withForwardedPut();
	harness.leader(NO_MEMBER);
	harness.leader(OTHER);
	assert.deepEqual(harness.take('resend'), [resend]);
});

test('api: reconnects: a proposal whose client has given up is not resent', () => {
	const { harness, clientCall } = withForwardedPut();
	clientCall.isOver = true;
	harness.actor.receive({ kind: 'leader_reconnected' });
	assert.deepEqual(harness.take('resend'), []);
});

test("api: reconnects: a read that waits for a former leader's index ends with the new leader's lower one", () => {
	const harness = new ApiHarness();
	const codes = [];
	harness.leader(OTHER);
	harness.actor.worker.awaitLinearizable((code) => codes.push(code));
	harness.iterate();
	harness.actor.receive({ kind: 'read_granted', requestId: harness.takeRead(), index: 9 });
	harness.settled(5);
	harness.leader(3, 2);
	harness.actor.receive({ kind: 'read_granted', requestId: harness.takeRead(), index: 5 });
	assert.deepEqual(codes, [0]);
});
