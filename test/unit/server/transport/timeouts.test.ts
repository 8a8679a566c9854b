/** Timeouts and cleanup for connections that are silent, slow or disconnect. The tests configure short timeouts but assert no durations. */

import assert from 'node:assert/strict';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { afterEach, test } from 'node:test';
import { ProtocolSniffer } from '../../../../src/net/protocol-sniffer.ts';
import type { RpcMethod, RpcStreamEvents } from '../../../../src/protocol/interfaces/rpc-engine.ts';
import { ClientHttp1 } from '../../../../src/server/transport/http1/http1-server.ts';
import { H2RpcEngine } from '../../../../src/server/transport/http2/rpc-engine.ts';
import { delay, eventually } from '../../../support/eventually.ts';
import { unlimitedPools } from '../../../support/fakes/idle-ports.ts';
import { HTTP1_DEFAULTS, HTTP2_DEFAULTS } from '../../../support/fakes/server-ports.ts';
import { closed, framed, openSession, openSocket, request, talk } from './client-raw.ts';

const HOUR = 3_600_000;
const ECHO: RpcMethod = { shape: 'unary', handle: (bytes, call) => call.succeed(bytes) };

const closers: (() => Promise<void> | void)[] = [];

afterEach(async () => {
	for (const close of closers.splice(0)) {
		await close();
	}
});

/** Listens on a free port and passes its connections to `accept`. */
async function listen(accept: (socket: Socket) => void): Promise<number> {
	const server: Server = createServer({ allowHalfOpen: true }, accept);
	await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
	closers.push(() => void server.close());
	return (server.address() as AddressInfo).port;
}

async function sniff(
	options: { decideMilliseconds?: number; undecidedMax?: number },
	http2: (socket: Socket) => void = (socket) => void socket.destroy(),
) {
	const all = { decideMilliseconds: HOUR, undecidedMax: 100, ...options };
	const sniffer = new ProtocolSniffer(all, { http1: (socket) => void socket.end('one'), http2 });
	closers.push(() => sniffer.close());
	return { sniffer, port: await listen((socket) => sniffer.accept(socket)) };
}

async function serveHttp2(methods: Readonly<Record<string, RpcMethod>>, options: { readMilliseconds?: number; handshakeMilliseconds?: number } = {}) {
	const all = { messageBytesMax: 1_000_000, maxConcurrentStreams: 1_000, readMilliseconds: HOUR, handshakeMilliseconds: HOUR, ...options };
	const engine = new H2RpcEngine({ ...HTTP2_DEFAULTS, pools: unlimitedPools(), ...all }, { find: (path) => methods[path] ?? 'unknown' });
	const { port } = await sniff({}, (socket) => engine.accept(socket, null, null));
	closers.push(() => engine.close());
	return { engine, port };
}

test('timeouts: a silent connection is closed', async () => {
	const { port, sniffer } = await sniff({ decideMilliseconds: 50 });
	await closed(openSocket(port).resume());
	await eventually(() => sniffer.undecided === 0, { what: 'the undecided count to return to 0' });
});

test('timeouts: hundreds of silent connections are closed in batches', async () => {
	const { port, sniffer } = await sniff({ decideMilliseconds: 50, undecidedMax: 1_000 });
	const counts = new Set<number>();
	const sockets = Array.from({ length: 300 }, () => openSocket(port).resume());
	sockets.forEach((socket) => {
		socket.on('close', () => counts.add(sniffer.undecided));
	});
	await Promise.all(sockets.map(closed));
	assert.equal(sniffer.undecided, 0);
	assert.ok(counts.size > 5, `undecided counts seen while closing: ${[...counts]}`);
});

test('timeouts: a connection that stops within the HTTP/2 preface is closed', async () => {
	const { port } = await sniff({ decideMilliseconds: 50 });
	assert.equal(await talk(port, 'PRI * HTT'), '');
});

test('timeouts: a connection that does not acknowledge SETTINGS is closed', async () => {
	const { engine, port } = await serveHttp2({}, { handshakeMilliseconds: 50 });
	const settings = '\x00\x00\x00\x04\x00\x00\x00\x00\x00';
	const received = await talk(port, Buffer.from(`PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n${settings}`, 'latin1'));
	assert.equal(received.slice(3, 4), '\x04', 'settings were sent first');
	await eventually(() => engine.load.sessions === 0, { what: 'the connection to be forgotten' });
});

test('timeouts: an HTTP/2 connection that is idle from the start stays open and is served later', async () => {
	const { engine, port } = await serveHttp2({ '/a': ECHO }, { handshakeMilliseconds: 50 });
	const session = openSession(port);
	await new Promise((resolve) => session.once('remoteSettings', resolve));
	await delay(200);
	assert.equal(engine.load.sessions, 1);
	assert.equal((await request(session, { ':path': '/a' }, framed(Buffer.from('x')))).grpcStatus, '0');
	session.close();
});

test('timeouts: above the limit, the oldest undecided connection is closed and new ones are served', async () => {
	const { port, sniffer } = await sniff({ undecidedMax: 2 });
	const first = openSocket(port).resume();
	const firstClosed = closed(first);
	await eventually(() => sniffer.undecided === 1, { what: 'the first connection' });
	const second = openSocket(port).resume();
	await eventually(() => sniffer.undecided === 2, { what: 'the second connection' });
	assert.equal(await talk(port, 'GET / HTTP/1.1\r\n\r\n', false), 'one');
	await firstClosed;
	assert.equal(second.destroyed, false);
	second.destroy();
});

test('timeouts: incomplete HTTP/1.1 headers get a 408, although the server never listened', async () => {
	const http1 = new ClientHttp1(
		{ ...HTTP1_DEFAULTS, pools: unlimitedPools(), headersMilliseconds: 50, requestMilliseconds: HOUR },
		(_request, response) => void response.end(),
	);
	closers.push(() => http1.close());
	const port = await listen((socket) => http1.accept(socket));
	assert.match(await talk(port, 'GET / HTTP/1.1\r\nHost: a\r\n'), /^HTTP\/1\.1 408/);
});

test('timeouts: an incomplete HTTP/1.1 body closes the connection', async () => {
	const http1 = new ClientHttp1(
		{ ...HTTP1_DEFAULTS, pools: unlimitedPools(), headersMilliseconds: 50, requestMilliseconds: 100 },
		(incoming) => void incoming.resume(),
	);
	closers.push(() => http1.close());
	const port = await listen((socket) => http1.accept(socket));
	assert.match(await talk(port, 'PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: 10\r\n\r\nabc'), /^HTTP\/1\.1 408/);
	assert.equal(http1.connections, 0);
});

test('timeouts: an incomplete gRPC request fails, and its connection stays open', async () => {
	const { engine, port } = await serveHttp2({ '/echo': ECHO }, { readMilliseconds: 50 });
	const session = openSession(port);
	const response = await request(session, { ':path': '/echo' }, framed(Buffer.from('abc')).subarray(0, 6), false);
	assert.equal(response.grpcStatus, '4');
	assert.equal((await request(session, { ':path': '/echo' }, framed(Buffer.from('abc')))).grpcStatus, '0');
	assert.deepEqual([engine.load.reading, engine.load.bufferedBytes], [0, 0]);
	session.close();
});

test('timeouts: clients that disconnect leave no state behind', async () => {
	const { engine, port } = await serveHttp2({ '/echo': ECHO, '/never': { shape: 'unary', handle: () => {} } });
	for (let i = 0; i < 30; i++) {
		const session = openSession(port);
		const headers = { ':path': i % 3 === 0 ? '/never' : '/echo', 'grpc-timeout': '1H' };
		const stream = session.request({ ':method': 'POST', 'content-type': 'application/grpc', te: 'trailers', ...headers });
		stream.on('error', () => {});
		const bytes = framed(Buffer.from('abcdef'));
		await new Promise((resolve) => stream.write(i % 3 === 0 ? bytes : bytes.subarray(0, 8), resolve));
		if (i % 2 === 0) {
			session.destroy();
		} else {
			stream.close(8);
			session.close();
		}
	}
	await eventually(() => engine.load.sessions === 0, { what: 'the end of every session' });
	assert.deepEqual(engine.load, { sessions: 0, reading: 0, timed: 0, bufferedBytes: 0 });
});

test('timeouts: a streaming service is notified when its client cancels', async () => {
	let canceled = 0;
	const events: RpcStreamEvents = { message: () => {}, halfClosed: () => {}, drained: () => {}, canceled: () => (canceled += 1) };
	const { port } = await serveHttp2({ '/watch': { shape: 'stream', open: () => events } });
	const session = openSession(port);
	const stream = session.request({ ':method': 'POST', ':path': '/watch', 'content-type': 'application/grpc' });
	stream.on('error', () => {});
	await new Promise((resolve) => stream.write(framed(Buffer.from('x')), resolve));
	stream.close(8);
	await eventually(() => canceled > 0, { what: 'the cancellation' });
	assert.equal(canceled, 1);
	session.close();
});

test('timeouts: a bidirectional stream carries messages, a half-close and a final status', async () => {
	const method: RpcMethod = {
		shape: 'stream',
		open: (stream) => ({
			message: (bytes) => void stream.send(bytes),
			halfClosed: () => stream.end(9, 'done'),
			drained: () => {},
			canceled: () => {},
		}),
	};
	const { port } = await serveHttp2({ '/echo': method });
	const session = openSession(port);
	const response = await request(session, { ':path': '/echo' }, Buffer.concat([framed(Buffer.from('one')), framed(Buffer.from('two'))]));
	const expected = Buffer.concat([framed(Buffer.from('one')), framed(Buffer.from('two'))]);
	assert.deepEqual([response.body.toString('hex'), response.grpcStatus, response.message], [expected.toString('hex'), '9', 'done']);
	session.close();
});

test('timeouts: an unread response does not fail the other calls of its connection', async () => {
	const large = new Uint8Array(70 * 2 ** 20);
	const { port } = await serveHttp2({ '/large': { shape: 'unary', handle: (_bytes, call) => call.succeed(large) }, '/echo': ECHO });
	const session = openSession(port);
	const clogging = session.request({ ':method': 'POST', ':path': '/large', 'content-type': 'application/grpc' });
	clogging.on('error', () => {});
	clogging.end(framed(Buffer.from('x')));
	await new Promise((resolve) => clogging.once('response', resolve));
	assert.equal((await request(session, { ':path': '/echo' }, framed(Buffer.from('x')))).grpcStatus, '0');
	clogging.close(8);
	session.close();
});
