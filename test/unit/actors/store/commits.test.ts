/** Tests when the store commits, and what it sends between commits. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toEarlyAckRequestId } from '../../../../src/base/brand.ts';
import { COMMAND_KIND } from '../../../../src/protocol/command.ts';
import { etcdserverpb } from '../../../../src/protocol/etcdpb/generated/messages.js';
import { encodeLeaseGrant } from '../../../../src/protocol/etcdpb/lease-codec.ts';
import { wakesReceiver } from '../../../../src/protocol/wake-ups.ts';
import { readBody } from '../../../../src/state/mvcc/history.ts';
import { decodeKeyValue } from '../../../../src/state/mvcc/stored-key-value.ts';
import { encodeTenant } from '../../../../src/state/tenants/tenant.ts';
import { DeferringEngine } from '../../../support/storage/deferring-engine.ts';
import { bytes, text } from '../api/api-harness.ts';
import { putBody, putCommand, requestId, StoreHarness } from './store-harness.ts';

/** A store at entry 1 and revision 1. */
function open() {
	const harness = StoreHarness.bootstrapped(2);
	const engine = new DeferringEngine(harness.engine);
	harness.environment.engine = engine;
	const put = (key, value = 'v', id = toEarlyAckRequestId(0, 1)) => {
		harness.apply([putCommand(key, id, { body: putBody(key, value) })]);
		harness.actor.endIteration();
	};
	const send = (message) => {
		harness.actor.receive(message);
		harness.actor.endIteration();
	};
	const read = (index, keys) => send({ kind: 'await_store', requestId: requestId(1, 9), index, keys: keys?.map(bytes) ?? null });
	return { harness, engine, put, send, read };
}

const valuesOf = ({ kvs }) => kvs?.map((kv) => (kv === null ? null : text(decodeKeyValue(kv).value))) ?? null;

test('store: commits: an early-ack put gets its response without a commit, and wakes only its own API worker', () => {
	const { harness, engine, put } = open();
	put('a');
	const reports = harness.all('settled').map((each) => [each.upTo, each.revision, each.visible, wakesReceiver(each)]);
	assert.deepEqual(reports, [
		[2, 2, 1, true],
		[2, 2, 1, false],
	]);
	assert.deepEqual([engine.commits, harness.all('changed')], [0, []]);
});

test('store: commits: a request whose caller reads the result is committed before its response', () => {
	const { harness, put } = open();
	put('a', 'v', requestId(0, 1));
	assert.equal(harness.settledOf(0)[0].visible, 2);
});

test('store: commits: a command that changes more than keys and leases is committed immediately, and wakes every API worker', () => {
	const { harness, put } = open();
	put('a');
	harness.applyCompaction(2);
	const last = harness.settledOf(1).at(-1);
	assert.deepEqual([last.visible, wakesReceiver(last)], [3, true]);
});

test('store: commits: every write of a tenant with a small limit is committed', () => {
	const { harness, engine, put } = open();
	const limits = { keys: 10, bytes: null, requests: null, watches: null, leases: null };
	const uncommitted = [encodeTenant({ name: 't', prefix: bytes('/'), user: '', role: '', limits }), bytes('{"removed":"t"}')].map((body) => {
		harness.applyCommand(COMMAND_KIND.tenant, body);
		put('/a');
		return engine.hasUncommitted;
	});
	assert.deepEqual(uncommitted, [false, true]);
});

/** A store whose tenant under "/" has a commit threshold of 2.6 keys. */
function openWithTenant() {
	const opened = open();
	const limits = { keys: 1_114, bytes: null, requests: null, watches: null, leases: null };
	opened.harness.applyCommand(COMMAND_KIND.tenant, encodeTenant({ name: 't', prefix: bytes('/'), user: '', role: '', limits }));
	const applyEarlyAck = (kind, body) => {
		opened.harness.apply([putCommand('', toEarlyAckRequestId(0, 1), { kind, body })]);
		opened.harness.actor.endIteration();
	};
	return { ...opened, applyEarlyAck };
}

test("store: commits: a tenant's writes are committed once it is near a limit, and other writes are not", () => {
	const { engine, put } = openWithTenant();
	const uncommitted = ['/a', '/b', '/c', '/c', 'other'].map((key) => {
		put(key);
		return engine.hasUncommitted;
	});
	assert.deepEqual(uncommitted, [true, true, false, false, true]);
});

test('store: commits: the deletion that takes a tenant away from its limit is committed, and the next one is not', () => {
	const { engine, put, applyEarlyAck } = openWithTenant();
	for (const key of ['/a', '/b', '/c']) {
		put(key);
	}
	const uncommitted = ['/a', '/b'].map((key) => {
		applyEarlyAck(COMMAND_KIND.delete_range, etcdserverpb.DeleteRangeRequest.encode({ key: bytes(key) }).finish());
		return engine.hasUncommitted;
	});
	assert.deepEqual(uncommitted, [false, true]);
});

test('store: commits: a lease grant is committed while there is a tenant', () => {
	const { engine, put, applyEarlyAck } = openWithTenant();
	put('other');
	applyEarlyAck(COMMAND_KIND.lease_grant, encodeLeaseGrant({ id: 5n, ttl: 60 }));
	assert.equal(engine.hasUncommitted, false);
});

test("store: commits: the gauge of a tenant's keys includes uncommitted writes", () => {
	const { harness, put } = openWithTenant();
	put('/a');
	const { values } = harness.actor.metrics().find(({ name }) => name === 'quorate_tenant_keys');
	assert.deepEqual(values, [{ labels: { tenant: 't' }, value: 1 }]);
});

test('store: commits: the report of a commit does not wake an idle watch worker, but new records do', () => {
	const { harness, put, send } = open();
	put('a', 'v', requestId(0, 1));
	send({ kind: 'subscribe', workerId: 0 });
	put('b');
	const changed = harness.all('changed');
	assert.deepEqual([changed.at(0), changed.at(-1)].map(wakesReceiver), [false, true]);
});

test('store: commits: writes that no reader needs are committed once a second', () => {
	const { harness, engine, put } = open();
	for (let tick = 0; tick < 30; tick++) {
		if (tick % 3 === 0) {
			put('a');
		}
		harness.actor.tick();
	}
	assert.deepEqual([engine.commits, engine.hasUncommitted], [3, false]);
});

test('store: commits: gets are served from the open transaction, once their index is applied', () => {
	const { harness, engine, put, read } = open();
	put('a', 'old');
	read(3, ['a', 'missing']);
	assert.deepEqual(harness.all('store_ready'), []);
	put('a', 'new');
	assert.deepEqual([harness.all('store_ready').map(valuesOf), engine.commits], [[['new', null]], 0]);
});

for (const [what, value, keys] of [
	['a range', 'v', null],
	['a get of a large value', 'v'.repeat(40_000), ['a']],
	['a flood of gets', 'v', Array(300).fill('a')],
]) {
	test(`store: commits: ${what} causes a commit, and is left to the API worker`, () => {
		const { harness, put, read } = open();
		put('a', value);
		read(2, keys);
		assert.deepEqual([harness.all('store_ready').map(valuesOf), harness.settledOf(1).at(-1).visible], [[null], 2]);
	});
}

test('store: commits: a subscription commits the earlier records, and gets the later ones until it ends', () => {
	const { harness, engine, put, send } = open();
	put('a');
	send({ kind: 'subscribe', workerId: 0 });
	put('b');
	send({ kind: 'unsubscribe', workerId: 0 });
	put('c');
	const keysOf = ({ revision, records }) => records.flat().map((record) => text(decodeKeyValue(readBody(null, revision, 0, record)).key));
	assert.deepEqual([harness.all('changed').map(keysOf), engine.commits], [[[], ['b']], 1]);
});

test('store: commits: records of more than a megabyte are committed instead of being sent', () => {
	const { harness, put, send } = open();
	send({ kind: 'subscribe', workerId: 0 });
	put('a', 'v'.repeat(2 ** 20));
	assert.deepEqual(
		harness.all('changed').map(({ revision, records }) => [revision, records]),
		[[2, []]],
	);
});

test('store: commits: a read of applied entries is served although the queue of waiting reads is full', () => {
	const { harness, read } = open();
	for (let i = 0; i < 2 ** 16; i++) {
		harness.actor.receive({ kind: 'await_store', requestId: requestId(0, i), index: 99, keys: null });
	}
	read(1, null);
	assert.equal(harness.all('store_ready').length, 1);
});

test('store: commits: a trickle of small writes is committed a second after it ends', () => {
	const { harness, engine, put } = open();
	engine.deferredBytes = 1;
	const commits = Array.from({ length: 40 }, (_, tick) => {
		if (tick <= 30) {
			put('a');
		}
		harness.actor.tick();
		return engine.commits;
	});
	assert.equal(commits.indexOf(1), 39);
});
