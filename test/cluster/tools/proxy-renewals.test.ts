/** A client counts a lease's TTL from its own renewal, so the proxy must not answer it with an earlier one. A mock server decides when to respond. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { Client, credentials, Server, ServerCredentials } from '@grpc/grpc-js';
import { eventually } from '../../support/eventually.ts';
import { startProxy } from '../../support/members/proxies.ts';

const KEEP_ALIVE = '/etcdserverpb.Lease/LeaseKeepAlive';
/** The encoded request for lease 7. */
const RENEWAL = Buffer.of(0x08, 7);

function responseWith(ttl: number): Buffer {
	return Buffer.of(0x10, 7, 0x18, ttl);
}

function same(bytes: Buffer): Buffer {
	return bytes;
}

test('proxy: the renewals that arrive while one of the same lease is in flight share the next response', async (context) => {
	const responders: ((response: Buffer) => void)[] = [];
	const server = new Server();
	server.register(KEEP_ALIVE, (call) => call.on('data', () => responders.push((response) => call.write(response))), same, same, 'bidi');
	const port = await promisify(server.bindAsync.bind(server))('127.0.0.1:0', ServerCredentials.createInsecure());
	const proxy = await startProxy({ endpoints: [`http://127.0.0.1:${port}`] });
	const client = new Client(proxy.address, credentials.createInsecure());
	context.after(async () => {
		client.close();
		await proxy.kill();
		server.forceShutdown();
	});
	const responses: Buffer[] = [];
	const stream = client.makeBidiStreamRequest(KEEP_ALIVE, same, same).on('error', () => {});
	stream.on('data', (response) => responses.push(response));
	// The renewal of another lease shows that the proxy has received the earlier ones.
	for (const request of [RENEWAL, RENEWAL, RENEWAL, Buffer.of(0x08, 8)]) {
		stream.write(request);
	}
	await eventually(() => responders.length === 2, { what: 'a renewal of each lease' });
	responders[0](responseWith(10));
	await eventually(() => responders.length === 3, { what: 'the next renewal' });
	responders[2](responseWith(20));
	await eventually(() => responses.length === 3, { what: 'all responses' });
	assert.deepEqual(responses, [responseWith(10), responseWith(20), responseWith(20)]);
});
