import assert from 'node:assert/strict';
import { after, before, beforeEach, test } from 'node:test';
import { CODES } from '../../../../src/base/error-codes.ts';
import { COMMAND_KIND } from '../../../../src/protocol/command.ts';
import { etcdserverpb as pb } from '../../../../src/protocol/etcdpb/generated/messages.js';
import { LEASES } from '../../../../src/state/mvcc/lease-tree.ts';
import { RpcError } from '../../../support/clients/grpc-client.ts';
import { LeaseClient } from '../../../support/clients/lease-client.ts';
import { FrontEndHarness } from './front-end-harness.ts';

let harness: FrontEndHarness;
let client: LeaseClient;

before(async () => {
	harness = await FrontEndHarness.open();
	client = new LeaseClient(harness.url);
});

beforeEach(() => {
	harness.worker.refusal = 0;
	harness.worker.leaseRequests.length = 0;
	harness.worker.proposed.length = 0;
});

after(async () => {
	client.close();
	await harness.close();
});

function refused(row: { readonly grpc: number; readonly text: string }) {
	return (error: unknown) => error instanceof RpcError && error.grpcStatus === row.grpc && error.message === row.text;
}

test('grpc: lease: a grant is raised to the minimum TTL, and keeps any 64-bit ID', async () => {
	for (const id of [7n, 2n ** 63n - 1n, -(2n ** 63n), -1n]) {
		assert.deepEqual(await client.grant(id, 1), { id, ttl: 2 });
		assert.equal(
			harness.worker.reader.read((view) => LEASES.get(view, id)?.ttl),
			2,
		);
		await assert.rejects(client.grant(id, 5), refused(CODES.lease_exists));
	}
	assert.deepEqual(await client.grant(8n, -100), { id: 8n, ttl: 2 });
});

test('grpc: lease: without an ID the server chooses a positive one', async () => {
	const first = await client.grant(0n, 9);
	const second = await client.grant(0n, 9);
	assert.ok(first.id > 0n && second.id > 0n && first.id !== second.id);
});

test('grpc: lease: a TTL above the maximum is rejected before it is proposed', async () => {
	await assert.rejects(client.grant(1n, 9_000_000_001), refused(CODES.lease_ttl_too_large));
	assert.deepEqual(harness.worker.proposed, []);
	assert.deepEqual(await client.grant(1n, 9_000_000_000), { id: 1n, ttl: 9_000_000_000 });
});

test('grpc: lease: a revoked lease can be neither revoked again nor attached to a key', async () => {
	await client.grant(20n, 60);
	await client.put('revoked', 20n);
	await client.revoke(20n);
	await assert.rejects(client.revoke(20n), refused(CODES.lease_not_found));
	await assert.rejects(client.put('revoked', 20n), refused(CODES.lease_not_found));
});

test('grpc: lease: the TTL comes from the lessor, and the keys from this member', async () => {
	await client.grant(30n, 60);
	await client.put('ttl/b', 30n);
	await client.put('ttl/a', 30n);
	assert.deepEqual(await client.timeToLive(30n), { ttl: 60, granted: 60, keys: [] });
	assert.deepEqual(await client.timeToLive(30n, true), { ttl: 60, granted: 60, keys: ['ttl/a', 'ttl/b'] });
	assert.deepEqual(await client.timeToLive(31n, true), { ttl: -1, granted: 0, keys: [] });
	assert.ok(harness.worker.leaseRequests.every(({ renew }) => !renew));
});

test('grpc: lease: a renewal returns the TTL, or 0 for an unknown lease, and the stream ends without an error', async () => {
	await client.grant(40n, 60);
	assert.equal(await client.renew(40n), 60);
	assert.equal(await client.renew(41n), 0);
	assert.deepEqual(harness.worker.leaseRequests, [
		{ id: 40n, renew: true },
		{ id: 41n, renew: true },
	]);
});

test('grpc: lease: a stream responds to many renewals in request order', async () => {
	const call = harness.client.makeBidiStreamRequest(
		'/etcdserverpb.Lease/LeaseKeepAlive',
		(bytes: Buffer) => bytes,
		(bytes: Buffer) => bytes,
	);
	const ids: number[] = [];
	const ended = new Promise<number>((resolve) => call.on('status', ({ code }) => resolve(code)));
	call.on('error', () => {});
	call.on('data', (bytes: Buffer) => ids.push(Number(pb.LeaseKeepAliveResponse.decode(bytes).ID)));
	for (let id = 1; id <= 1_200; id++) {
		call.write(Buffer.from([0x08, (id % 100) + 1]));
	}
	call.end();
	assert.equal(await ended, 0);
	assert.deepEqual(
		ids,
		Array.from({ length: 1_200 }, (_, i) => ((i + 1) % 100) + 1),
	);
});

test('grpc: lease: a lessor error fails the call or stream with its code', async () => {
	harness.worker.refusal = CODES.timeout.code;
	await assert.rejects(client.timeToLive(30n), refused(CODES.timeout));
	await assert.rejects(client.renew(30n), refused(CODES.timeout));
});

test('grpc: lease: the list contains every lease of this member', async () => {
	await client.grant(50n, 60);
	await client.grant(-50n, 60);
	const ids = await client.leases();
	assert.ok(ids.includes(50n) && ids.includes(-50n));
	assert.ok(!harness.worker.proposed.some((kind) => kind === COMMAND_KIND.lease_revoke));
});

test("grpc: lease: malformed requests are rejected with grpc-go's error", async () => {
	for (const name of ['LeaseGrant', 'LeaseRevoke', 'LeaseTimeToLive']) {
		const { status, message } = await harness.call(`/etcdserverpb.Lease/${name}`, Buffer.from([0x08]));
		assert.deepEqual([status, message], [13, 'grpc: error unmarshalling request: proto: cannot parse invalid wire-format data']);
	}
});
