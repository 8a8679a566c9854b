import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CODES } from '../../../../../src/base/error-codes.ts';
import { LEASE_EXPIRIES_MAX, LEASE_EXPIRY_INFLIGHT_MAX } from '../../../../../src/base/limits.ts';
import { COMMAND_KIND, decodeCommand } from '../../../../../src/protocol/command.ts';
import { etcdserverpb as pb } from '../../../../../src/protocol/etcdpb/generated/messages.js';
import { encodeLeaseGrant } from '../../../../../src/protocol/etcdpb/lease-codec.ts';
import { longFromBigint } from '../../../../../src/protocol/etcdpb/long-id.ts';
import type { Propose } from '../../../../../src/protocol/messages.ts';
import { LEASES } from '../../../../../src/state/mvcc/lease-tree.ts';
import { Leader } from '../lessor-harness.ts';
import { BOOT, command } from '../store-harness.ts';

test('lessor: expiry: a command from the leader deletes a lease and its keys, one tick after its TTL', () => {
	const leader = Leader.leading();
	leader.grant(7n, 2);
	const body = pb.PutRequest.encode({ key: Buffer.from('k'), lease: longFromBigint(7n) }).finish();
	leader.commit([command({ kind: COMMAND_KIND.put, body })]);
	leader.ticks(20);
	assert.deepEqual(leader.commitExpiries(), []);
	leader.ticks(1);
	assert.equal(leader.exists(7n), true);
	assert.deepEqual(leader.commitExpiries(), [[7n]]);
	assert.equal(leader.exists(7n), false);
	assert.deepEqual(
		leader.store.engine.read((view) => LEASES.keysOf(view, 7n)),
		[],
	);
});

test('lessor: expiry: a follower expires nothing, and rejects requests', () => {
	const leader = Leader.follower();
	leader.role('follower', 2);
	leader.beginTerm();
	leader.grant(7n, 2);
	leader.ticks(100);
	assert.deepEqual(leader.proposals(), []);
	assert.equal(leader.query(7n), CODES.not_leader.code);
});

test('lessor: expiry: a leader that has not applied an entry of its term tracks nothing, and rejects requests', () => {
	const leader = Leader.follower();
	leader.grant(7n, 2);
	leader.role('leader', 5);
	leader.ticks(100);
	assert.deepEqual(leader.proposals(), []);
	assert.equal(leader.query(7n), CODES.not_leader.code);
	leader.beginTerm();
	// The extra election timeout is not included in the reported TTL.
	assert.deepEqual(leader.query(7n, false), [2, 2]);
});

test("lessor: expiry: a deposed leader's command is void in an entry of the next term", () => {
	const leader = Leader.leading();
	leader.grant(7n, 2);
	leader.ticks(21);
	const [end] = leader.proposals();
	leader.role('follower', 3);
	leader.commit([(end as Propose).data]);
	assert.equal(leader.exists(7n), true);
});

test('lessor: new leader: every lease gets its full or checkpointed TTL, plus an election timeout', () => {
	const leader = Leader.leading();
	leader.grant(7n, 60);
	leader.grant(8n, 6);
	leader.ticks(301);
	leader.commitExpiries();
	leader.grant(8n, 6);
	leader.ticks(1);
	leader.store.engine.write((view) => LEASES.put(view, { id: 7n, ttl: 60, remaining: 30 }));
	leader.role('follower', 3);
	leader.lead(4);
	leader.proposals();
	leader.ticks(6 * 10 + 10);
	assert.deepEqual(leader.commitExpiries(), []);
	leader.ticks(1);
	assert.deepEqual(leader.commitExpiries(), [[8n]]);
	leader.ticks(30 * 10 + 10 - 71);
	assert.deepEqual(leader.commitExpiries(), []);
	leader.ticks(1);
	assert.deepEqual(leader.commitExpiries(), [[7n]]);
});

test('lessor: expiry: a command that Raft rejected is retried on the next tick, not immediately', () => {
	const leader = Leader.leading();
	leader.grant(7n, 2);
	leader.ticks(21);
	const [end] = leader.proposals();
	leader.store.actor.receive({ kind: 'refused', requestId: (end as Propose).requestId, code: CODES.too_many_requests.code });
	leader.store.actor.endIteration();
	assert.deepEqual(leader.proposals(), []);
	leader.ticks(1);
	assert.deepEqual(leader.commitExpiries(), [[7n]]);
});

test('lessor: expiry: a command that an alarm rejected is retried after a backoff, not on every tick', () => {
	const leader = Leader.leading();
	leader.grant(7n, 2);
	const raise = pb.AlarmRequest.encode({ action: 1, memberID: longFromBigint(1n), alarm: 2 }).finish();
	leader.commit([command({ kind: COMMAND_KIND.alarm, body: raise })]);
	leader.ticks(21);
	assert.deepEqual(leader.commitExpiries(), [[7n]]);
	assert.equal(leader.exists(7n), true);
	leader.ticks(29);
	assert.deepEqual(leader.commitExpiries(), []);
	leader.commit([
		command({ kind: COMMAND_KIND.alarm, body: pb.AlarmRequest.encode({ action: 2, memberID: longFromBigint(1n), alarm: 2 }).finish() }),
	]);
	leader.ticks(1);
	assert.deepEqual(leader.commitExpiries(), [[7n]]);
	assert.equal(leader.exists(7n), false);
});

test('lessor: expiry: many leases expire in commands of bounded size, a few at a time, until all are gone', () => {
	const leader = Leader.leading();
	const count = 1_050;
	const body = (id: number) => encodeLeaseGrant({ id: BigInt(id), ttl: 2 });
	leader.commit(Array.from({ length: count }, (_, i) => command({ kind: COMMAND_KIND.lease_grant, body: body(i + 1) })));
	leader.ticks(21);
	let ended = 0;
	for (let rounds = 0; ended < count; rounds++) {
		assert.ok(rounds < 20, `${ended} of ${count} ended`);
		const commands = leader.commitExpiries();
		assert.ok(commands.length <= LEASE_EXPIRY_INFLIGHT_MAX, `${commands.length} commands at a time`);
		for (const ids of commands) {
			assert.ok(ids.length <= LEASE_EXPIRIES_MAX, `${ids.length} leases in a command`);
			ended += ids.length;
		}
	}
	assert.equal(ended, count);
});

test('lessor: renew: the response waits for a round that confirms leadership, and the full TTL is then restored', () => {
	const leader = Leader.leading();
	leader.grant(7n, 2);
	leader.ticks(15);
	const request = leader.request([7n]);
	leader.store.actor.endIteration();
	assert.equal(leader.response(request), null);
	leader.confirm();
	assert.deepEqual(leader.response(request), { kind: 'lease_response', requestId: request, code: 0, remaining: [2], granted: [2] });
	leader.ticks(20);
	assert.deepEqual(leader.commitExpiries(), []);
	leader.ticks(1);
	assert.deepEqual(leader.commitExpiries(), [[7n]]);
});

test('lessor: renew: each request has its own read, which names its leases', () => {
	const leader = Leader.leading();
	leader.request([7n]);
	leader.request([8n], false);
	leader.store.actor.endIteration();
	assert.deepEqual(
		leader.store.all('lease_read_index').map(({ ids }) => ids),
		[[7n], [8n]],
	);
});

test('lessor: renew: a request sees a lease granted before its round, even if the grant is applied later', () => {
	const leader = Leader.leading();
	const request = leader.request([7n]);
	leader.confirm(leader.applied + 1);
	assert.equal(leader.response(request), null);
	leader.grant(7n, 5);
	assert.deepEqual(leader.response(request)?.granted, [5]);
});

test('lessor: renew: an unknown lease is reported as missing', () => {
	assert.deepEqual(Leader.leading().query(7n), [0, 0]);
});

test('lessor: renew: a renewal waits for an expiry in flight, and then reports the lease as missing', () => {
	const leader = Leader.leading();
	leader.grant(7n, 2);
	leader.ticks(21);
	const request = leader.request([7n]);
	leader.confirm();
	assert.equal(leader.response(request), null);
	assert.deepEqual(leader.query(7n, false), [0, 2]);
	leader.commitExpiries();
	assert.deepEqual(leader.response(request)?.granted, [0]);
});

test('lessor: renew: a lease whose expiry was rejected can be renewed', () => {
	const leader = Leader.leading();
	leader.grant(7n, 2);
	leader.ticks(21);
	const request = leader.request([7n]);
	leader.confirm();
	const [end] = leader.proposals();
	leader.store.actor.receive({ kind: 'refused', requestId: (end as Propose).requestId, code: CODES.too_many_requests.code });
	assert.deepEqual(leader.response(request)?.remaining, [2]);
	leader.ticks(20);
	assert.deepEqual(leader.commitExpiries(), []);
});

test('lessor: renew: when leadership ends, all waiting requests fail with not_leader', () => {
	const leader = Leader.leading();
	leader.grant(7n, 2);
	leader.ticks(21);
	const waiting = leader.request([7n]);
	leader.confirm();
	const unconfirmed = leader.request([7n]);
	leader.store.actor.endIteration();
	leader.role('follower', 3);
	assert.equal(leader.response(waiting)?.code, CODES.not_leader.code);
	assert.equal(leader.response(unconfirmed)?.code, CODES.not_leader.code);
	leader.commitExpiries();
	assert.equal(leader.store.all('lease_response').length, 2);
});

test('lessor: checkpoint: the remaining TTL of a lease that is not renewed is replicated at half its TTL', () => {
	const leader = Leader.leading();
	leader.grant(7n, 60);
	leader.ticks(300);
	assert.deepEqual(leader.checkpoints(leader.proposals()), []);
	leader.ticks(1);
	const proposals = leader.proposals();
	assert.deepEqual(leader.checkpoints(proposals), [{ id: 7n, remaining: 30 }]);
	leader.commit(proposals.map((each) => each.data));
	assert.equal(leader.remaining(7n), 30);
});

test('lessor: checkpoint: a renewal is acknowledged only once the checkpoint is cleared, even one still in flight', () => {
	for (const commitsFirst of [true, false]) {
		const leader = Leader.leading();
		leader.grant(7n, 60);
		leader.ticks(301);
		const checkpoint = leader.proposals().map((each) => each.data);
		if (commitsFirst) {
			leader.commit(checkpoint);
		}
		const first = leader.request([7n]);
		const second = leader.request([7n]);
		leader.confirm();
		assert.equal(leader.response(first), null);
		const clearing = leader.proposals();
		assert.deepEqual(leader.checkpoints(clearing), [{ id: 7n, remaining: 0 }]);
		leader.commit([...(commitsFirst ? [] : checkpoint), ...clearing.map((each) => each.data)]);
		assert.equal(leader.remaining(7n), 0);
		assert.deepEqual(leader.response(first)?.remaining, [60]);
		assert.deepEqual(leader.response(second)?.remaining, [60]);
		assert.deepEqual(leader.query(7n), [60, 60]);
	}
});

test('lessor: checkpoint: a renewal fails with not_leader if clearing the checkpoint is rejected', () => {
	const leader = Leader.leading();
	leader.grant(7n, 60);
	leader.ticks(301);
	leader.commit(leader.proposals().map((each) => each.data));
	const request = leader.request([7n]);
	leader.confirm();
	const [clearing] = leader.proposals();
	leader.store.actor.receive({ kind: 'refused', requestId: (clearing as Propose).requestId, code: CODES.leader_changed.code });
	assert.equal(leader.response(request)?.code, CODES.not_leader.code);
	assert.deepEqual(leader.query(7n, false), [29, 60]);
});

test("lessor: requests: another member's request for several leases gets one response, through the peer actor", () => {
	const leader = Leader.leading();
	leader.grant(7n, 5);
	const request = leader.request([7n, 8n, -1n], true, 'peer');
	leader.confirm();
	const posted = leader.store.posted.find(({ message }) => message.kind === 'lease_response');
	assert.equal(posted?.to, 'peer');
	assert.deepEqual(posted?.message, { kind: 'lease_response', requestId: request, code: 0, remaining: [5, 0, 0], granted: [5, 0, 0] });
});

test('lessor: new leader: many leases are loaded over several iterations, and requests are rejected until all are loaded', () => {
	const leader = Leader.follower();
	const body = (id: number) => encodeLeaseGrant({ id: BigInt(id), ttl: 20 });
	leader.commit(Array.from({ length: 12_000 }, (_, i) => command({ kind: COMMAND_KIND.lease_grant, body: body(i + 1) })));
	leader.lead(2);
	assert.equal(leader.query(12_000n), CODES.not_leader.code);
	while (leader.store.runStep()) {
		// Run until idle.
	}
	assert.deepEqual(leader.query(12_000n), [20, 20]);
	leader.ticks(20 * 10 + 11);
	let ended = 0;
	for (let rounds = 0; rounds < 200 && ended < 12_000; rounds++) {
		ended += leader.commitExpiries().flat().length;
	}
	assert.equal(ended, 12_000);
});

test('lessor: commands: they carry the boot ID, so that a later process of the member does not claim their results', () => {
	const leader = Leader.leading();
	leader.grant(7n, 2);
	leader.ticks(21);
	const [end] = leader.proposals();
	assert.equal(decodeCommand((end as Propose).data)?.origin.boot, BOOT);
	assert.equal((end as Propose).onlyTerm, 2);
});

test('lessor: expiry: a lease whose renewal waits for its read index is spared, and other leases expire', () => {
	const leader = Leader.leading();
	leader.grant(7n, 2);
	leader.grant(8n, 2);
	const renewal = leader.request([7n]);
	leader.request([8n], false);
	leader.ticks(50);
	assert.deepEqual(leader.commitExpiries(), [[8n]]);
	leader.confirm();
	assert.deepEqual(leader.response(renewal)?.remaining, [2]);
});

test('lessor: expiry: a spared lease expires once its renewal has failed', () => {
	const leader = Leader.leading();
	leader.grant(7n, 2);
	leader.request([7n]);
	leader.ticks(50);
	const [round] = leader.store.all('lease_read_index');
	leader.store.actor.receive({ kind: 'refused', requestId: round.requestId, code: CODES.not_leader.code });
	leader.ticks(1);
	assert.deepEqual(leader.commitExpiries(), [[7n]]);
});

test('lessor: expiry: the time without a quorum does not count', () => {
	const leader = Leader.leading();
	leader.grant(7n, 2);
	leader.ticks(10);
	leader.store.actor.receive({ kind: 'quorum_contact', isLost: true });
	leader.ticks(50);
	leader.store.actor.receive({ kind: 'quorum_contact', isLost: false });
	leader.ticks(10);
	assert.deepEqual(leader.commitExpiries(), []);
	leader.ticks(1);
	assert.deepEqual(leader.commitExpiries(), [[7n]]);
});

test('lessor: renewals: while the store waits for a checkpoint, only a lease that the queue revokes waits too', () => {
	const leader = Leader.leading();
	leader.grant(7n, 2);
	leader.grant(8n, 2);
	leader.store.environment.mustWait = true;
	leader.commit([command({ kind: COMMAND_KIND.lease_revoke, body: pb.LeaseRevokeRequest.encode({ ID: longFromBigint(8n) }).finish() })]);
	const renewals = [leader.request([7n]), leader.request([8n])];
	leader.confirm();
	assert.deepEqual(
		renewals.map((id) => leader.response(id)?.remaining),
		[[2], undefined],
	);
});
