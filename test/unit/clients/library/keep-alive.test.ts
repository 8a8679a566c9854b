/** The gRPC stream of a renewal. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http2';
import { test } from 'node:test';
import { GrpcTransport } from '../../../../src/clients/library/grpc-transport.ts';

/** A LeaseKeepAliveResponse with a TTL of 7, in a gRPC frame. */
const RESPONSE = Buffer.of(0, 0, 0, 0, 2, 0x18, 7);

test("client: leases: a renewal's stream stays open until the response arrives, which etcd's gRPC proxy requires", async (t) => {
	const server = createServer();
	server.on('stream', (stream) => {
		stream.on('error', () => {});
		stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
		stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }));
		// The ping's round trip lets an early end of the stream arrive first.
		stream.once('data', () => stream.session?.ping(() => (stream.readableEnded ? stream.end() : stream.end(RESPONSE))));
	});
	await once(server.listen(0, '127.0.0.1'), 'listening');
	t.after(() => server.close());
	const transport = new GrpcTransport({ endpoints: [`127.0.0.1:${server.address().port}`], connectMs: 60_000 });
	t.after(() => transport.close());
	const { TTL } = await transport.call('Lease/LeaseKeepAlive', { ID: '1' }, {});
	assert.equal(Number(TTL), 7);
});

test('client: leases: a renewal whose trailers miss the deadline keeps its connection', async (t) => {
	const server = createServer();
	const sessions = new Set();
	const closings = [];
	server.on('stream', (stream) => {
		sessions.add(stream.session);
		closings.push(new Promise((resolve) => stream.on('error', () => {}).once('close', resolve)));
		stream.respond({ ':status': 200, 'content-type': 'application/grpc' });
		stream.once('data', () => stream.write(RESPONSE));
	});
	await once(server.listen(0, '127.0.0.1'), 'listening');
	t.after(() => server.close());
	const transport = new GrpcTransport({ endpoints: [`127.0.0.1:${server.address().port}`], connectMs: 60_000 });
	t.after(() => transport.close());
	await transport.call('Lease/LeaseKeepAlive', { ID: '1' }, { timeoutMs: 2_000 });
	await closings[0];
	await transport.call('Lease/LeaseKeepAlive', { ID: '1' }, {});
	assert.equal(sessions.size, 1);
});
