/** A Lock call whose join completes only after its client has given up. The client may have repeated the call on another member in the meantime. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mvccpb, etcdserverpb as pb } from '../../../../src/protocol/etcdpb/generated/messages.js';
import { longFromNumber } from '../../../../src/protocol/etcdpb/long-id.ts';
import { Candidacy } from '../../../../src/server/concurrency/candidacy.ts';
import { WaitQueue } from '../../../../src/server/concurrency/wait-queue.ts';
import { FrontEndHarness } from './front-end-harness.ts';

/** Returns the keys that remain after lease 2 has joined the queue too late. */
async function keysAfterLateJoin(t, queued: readonly string[]): Promise<string[]> {
	const harness = await FrontEndHarness.open();
	t.after(() => harness.close());
	await harness.call('/etcdserverpb.Lease/LeaseGrant', pb.LeaseGrantRequest.encode({ ID: longFromNumber(2), TTL: longFromNumber(60) }).finish());
	for (const key of queued) {
		await harness.kv('Put', pb.PutRequest, { key: Buffer.from(key) });
	}
	const pending = [];
	const txn = (request, done) =>
		pending.push(harness.kv('Txn', pb.TxnRequest, request).then(({ response }) => done(pb.TxnResponse.decode(response))));
	const keys = { txn, session: (lease, done) => done(lease), withCall: () => keys };
	const options = { name: Buffer.from('l'), lease: 2n, value: Buffer.alloc(0), renewsValue: false, lostText: '' };
	const candidacy = new Candidacy(keys, options, { won: assert.fail, failed: assert.fail });
	candidacy.begin();
	candidacy.abandon();
	while (pending.length > 0) {
		await pending.shift();
	}
	const { response } = await harness.kv('Range', pb.RangeRequest, { key: Buffer.from('l/'), range_end: Buffer.from('l0') });
	return pb.RangeResponse.decode(response).kvs.map(({ key }) => Buffer.from(key).toString());
}

test('grpc: lock: a late join keeps a key that holds the lock', async (t) => assert.deepEqual(await keysAfterLateJoin(t, ['l/2']), ['l/2']));

test("grpc: lock: a late join keeps another call's waiting key", async (t) =>
	assert.deepEqual(await keysAfterLateJoin(t, ['l/1', 'l/2']), ['l/1', 'l/2']));

test('grpc: lock: a late join keeps its new key if that is first in the queue', async (t) =>
	assert.deepEqual(await keysAfterLateJoin(t, []), ['l/2']));

test('grpc: lock: a late join removes its new key from behind the holder', async (t) =>
	assert.deepEqual(await keysAfterLateJoin(t, ['l/1']), ['l/1']));

test('grpc: lock: a wait that is canceled during its read opens no watch', () => {
	const reads = [];
	const watches = new Proxy({}, { get: () => assert.fail('a watch was opened') });
	const queue = new WaitQueue(Buffer.from('l'), { local: (_range, done) => reads.push(done), watches });
	queue.waitUntilFirst({ key: Buffer.from('l/2'), revision: 3 }, assert.fail)();
	reads[0]({ revision: 3, kvs: [mvccpb.KeyValue.encode({ key: Buffer.from('l/1') }).finish()] });
});
