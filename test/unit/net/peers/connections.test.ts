/** How members connect to each other's peer ports: connection pooling, and host names with both IPv4 and IPv6 addresses. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { test } from 'node:test';
import tls from 'node:tls';
import { ConnectionPool, fetchText, type PeerRequest } from '../../../../src/net/peers/http-client.ts';
import { listenPeers } from '../../../../src/net/peers/listen.ts';
import { peerTiming } from '../../../../src/net/peers/timing.ts';
import { SILENT } from '../../../../src/protocol/interfaces/logger.ts';

const REQUESTS = 50;
const DIAL_MILLISECONDS = 6_000;
/** Longer than the resolution of undici's timers, which is about a second. */
const SLOW_RESPONSE_MILLISECONDS = 2_000;
/** Node's default timeout for each address but the last. */
const DEFAULT_ATTEMPT_MILLISECONDS = 250;

function requestOf(url: string): PeerRequest {
	return { url, path: '/', headers: {}, expected: {}, tls: null, timeoutMilliseconds: DIAL_MILLISECONDS };
}

test('peer connections: sequential requests reuse the pooled connections', async () => {
	const sockets = new Set<net.Socket>();
	const options = { listenUrls: ['http://127.0.0.1:0'], timing: peerTiming(100), tls: null, logger: SILENT };
	const listener = await listenPeers(options, {
		handle: (request, response) => {
			sockets.add(request.socket);
			response.end('yes');
		},
		handleUpgrade: null,
	});
	const pool = new ConnectionPool();
	for (let i = 0; i < REQUESTS; i++) {
		assert.equal((await pool.post(requestOf(listener.urls[0]), '?')).ok, true);
	}
	pool.close();
	await listener.close();
	assert.ok(sockets.size <= 2, `${sockets.size} connections for ${REQUESTS} requests`);
});

test('peer connections: a pooled request has its own timeout, not that of an earlier request', async (t) => {
	const options = { listenUrls: ['http://127.0.0.1:0'], timing: peerTiming(100), tls: null, logger: SILENT };
	const listener = await listenPeers(options, {
		handle: (request, response) => void setTimeout(() => response.end('yes'), request.url === '/slow' ? SLOW_RESPONSE_MILLISECONDS : 0),
		handleUpgrade: null,
	});
	const pool = new ConnectionPool();
	t.after(() => {
		pool.close();
		return listener.close();
	});
	const request = requestOf(listener.urls[0]);
	await pool.post({ ...request, timeoutMilliseconds: 100 }, '?');
	assert.equal((await pool.post({ ...request, path: '/slow', timeoutMilliseconds: 60_000 }, '?')).ok, true);
});

for (const [scheme, library] of [
	['http', net],
	['https', tls],
] as const) {
	test(`peer connections: each address of a host gets a large share of the connect timeout: ${scheme}`, async (t) => {
		const server = net.createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
		await once(server, 'listening');
		const dialed: net.TcpNetConnectOpts[] = [];
		const connect = library.connect as (options: net.TcpNetConnectOpts) => net.Socket;
		t.mock.method(library as { connect: typeof connect }, 'connect', (options: net.TcpNetConnectOpts) => {
			dialed.push(options);
			return connect(options);
		});
		assert.equal((await fetchText(requestOf(`${scheme}://127.0.0.1:${(server.address() as net.AddressInfo).port}`))).ok, false);
		server.close();
		const milliseconds = dialed[0]?.autoSelectFamilyAttemptTimeout ?? DEFAULT_ATTEMPT_MILLISECONDS;
		assert.equal(dialed[0]?.autoSelectFamily, true);
		assert.ok(milliseconds >= DIAL_MILLISECONDS / 4 && 2 * milliseconds < DIAL_MILLISECONDS, `${milliseconds} of ${DIAL_MILLISECONDS} ms`);
	});
}
