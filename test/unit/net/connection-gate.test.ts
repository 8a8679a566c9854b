/** Connection limits, in total and per address: a client that opens as many as it can leaves capacity for others. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, Socket } from 'node:net';
import { after, test } from 'node:test';
import { connect as connectTls } from 'node:tls';
import type { TlsSettings } from '../../../src/config/settings/tls.ts';
import { ConnectionGate } from '../../../src/net/connection-gate.ts';
import { affordableConnections } from '../../../src/net/descriptor-limit.ts';
import { listenPeers } from '../../../src/net/peers/listen.ts';
import { peerTiming } from '../../../src/net/peers/timing.ts';
import { TlsMaterial } from '../../../src/net/tls/tls-material.ts';
import { SILENT } from '../../../src/protocol/interfaces/logger.ts';
import { frame, PREFACE, TYPE } from '../../support/clients/h2-bytes.ts';
import { eventually } from '../../support/eventually.ts';
import { TestPki } from '../../support/network/test-pki.ts';
import { FrontEndHarness } from '../server/grpc/front-end-harness.ts';

/** Requires no client certificate. */
const NO_CLIENT_AUTH: Omit<TlsSettings, 'certFile' | 'keyFile'> = {
	prefix: '',
	dialCertFile: '',
	dialKeyFile: '',
	trustedCaFile: '',
	crlFile: '',
	isSelfSigned: false,
	requiresCertificate: false,
	allowedNames: [],
	allowedHosts: [],
	checksAddress: false,
	minVersion: 'TLSv1.2',
	maxVersion: 'TLSv1.3',
	ciphers: [],
};

const closers: (() => Promise<void> | void)[] = [];

after(async () => {
	for (const close of closers) {
		await close();
	}
});

/** Connects from the address `from` and sends a request. Resolves when a response arrives or the connection closes. */
async function isServed(port: number, from: string): Promise<{ readonly served: boolean; readonly socket: Socket }> {
	const socket = connect({ port, host: '127.0.0.1', localAddress: from });
	closers.push(() => void socket.destroy());
	socket.on('error', () => {});
	socket.write('GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n');
	const served = await new Promise<boolean>((resolve) => {
		socket.once('data', () => resolve(true));
		socket.once('close', () => resolve(false));
	});
	return { served, socket };
}

/** Sends too many pings, and resolves when the server closes the connection. */
async function misbehave(port: number, from: string): Promise<void> {
	const socket = connect({ port, host: '127.0.0.1', localAddress: from });
	socket.on('error', () => {});
	socket.resume();
	socket.write(Buffer.concat([PREFACE, frame(TYPE.settings, 0, 0), ...Array(5).fill(frame(TYPE.ping, 0, 0, Buffer.alloc(8)))]));
	await new Promise((resolve) => socket.once('close', resolve));
}

if (process.platform === 'linux') {
	test('connection gate: frequent pings close only their own connections, and one log line names the option', async () => {
		const lines: string[] = [];
		const logger = { ...SILENT, log: (...line: unknown[]) => lines.push(JSON.stringify(line)) };
		const harness = await FrontEndHarness.open([], {}, { logger });
		closers.push(() => harness.close());
		await Promise.all(Array.from({ length: 100 }, () => misbehave(harness.port, '127.0.0.5')));
		assert.ok((await isServed(harness.port, '127.0.0.5')).served);
		assert.equal(lines.filter((line) => line.includes('--grpc-keepalive-min-time')).length, 1);
	});

	test('connection gate: an address with thousands of silent connections gets few more, until those send data', () => {
		const gate = new ConnectionGate({ endpoint: 'client', connectionsMax: 100, addressConnectionsMax: 100 }, SILENT, () => 0);
		const socket = new Socket();
		Object.defineProperty(socket, 'remoteAddress', { value: '192.0.2.1' });
		const admittedOf = (address: string): number =>
			Array.from({ length: 1_600 }, () => gate.blockList.check(address)).filter((isClosed) => !isClosed).length;
		const releases = Array.from({ length: 4_096 }, () => gate.silent(socket));
		assert.deepEqual([admittedOf('192.0.2.1'), admittedOf('192.0.2.2')], [100, 1_600]);
		for (const release of releases) {
			release();
		}
		assert.equal(admittedOf('192.0.2.1'), 1_600);
	});

	test('connection gate: an address is limited to its share, others are served, and a closed connection frees capacity', async () => {
		const harness = await FrontEndHarness.open([], { connectionsMax: 5, addressConnectionsMax: 3 });
		closers.push(() => harness.close());
		const mine = [];
		for (let i = 0; i < 5; i++) {
			mine.push(await isServed(harness.port, '127.0.0.2'));
		}
		assert.deepEqual(
			mine.map(({ served }) => served),
			[true, true, true, false, false],
		);
		assert.equal((await isServed(harness.port, '127.0.0.3')).served, true);
		assert.equal((await isServed(harness.port, '127.0.0.4')).served, true);
		assert.equal((await isServed(harness.port, '127.0.0.5')).served, false, 'the sixth connection in total');
		mine[0]?.socket.destroy();
		await eventually(async () => (await isServed(harness.port, '127.0.0.2')).served, { what: 'the freed connection to be available' });
	});
}

test('connection gate: a connection above the limit is dropped before its TLS handshake, and the others continue', async () => {
	const pki = await TestPki.make();
	const { cert, key } = await pki.issue('server', {});
	const tls = await TlsMaterial.open({ ...NO_CLIENT_AUTH, certFile: cert, keyFile: key }, SILENT);
	const harness = await FrontEndHarness.open([], { listenUrls: ['https://127.0.0.1:0'], tls, connectionsMax: 2, addressConnectionsMax: 2 });
	closers.push(() => harness.close());
	const sockets = [1, 2, 3].map(() => connectTls({ port: harness.port, host: '127.0.0.1', rejectUnauthorized: false }));
	const outcomes = sockets.map(
		(socket) =>
			new Promise<string>((resolve) => {
				closers.push(() => void socket.destroy());
				socket.on('error', () => resolve('dropped'));
				socket.once('close', () => resolve('dropped'));
				socket.once('secureConnect', () => resolve('secure'));
			}),
	);
	assert.deepEqual((await Promise.all(outcomes)).sort(), ['dropped', 'secure', 'secure']);
});

test('connection gate: on the peer port, one address gets at most half of the connections', async () => {
	const listener = await listenPeers(
		{ listenUrls: ['http://127.0.0.1:0'], timing: peerTiming(100), tls: null, logger: SILENT },
		{ handle: (_request, response) => response.end('served'), handleUpgrade: null },
	);
	const port = Number(new URL(listener.urls[0]).port);
	const sockets: Socket[] = [];
	const isClosed = (socket: Socket): boolean => socket.closed;
	while (sockets.length < 2_100) {
		// Few enough at a time to fit in the listen backlog.
		const more = Array.from({ length: 300 }, () => connect({ port, host: '127.0.0.1' }).on('error', () => {}));
		for (const socket of more) {
			closers.push(() => void socket.destroy());
			socket.resume();
		}
		await Promise.all(more.map((socket) => once(socket, 'connect')));
		sockets.push(...more);
	}
	await eventually(() => sockets.filter(isClosed).length === 52, { what: 'the connections beyond 2,048 to close' });
	for (const socket of sockets) {
		socket.destroy();
	}
	await listener.close();
});

test('connection gate: dropped connections are logged, with a rate limit', () => {
	const lines: unknown[] = [];
	const logger = { ...SILENT, log: (_level: string, msg: string, fields?: object) => void lines.push([msg, fields]) };
	let now = 0;
	const gate = new ConnectionGate({ endpoint: 'client', connectionsMax: 0, addressConnectionsMax: 1 }, logger, () => now);
	for (let i = 0; i < 100; i++) {
		assert.equal(gate.admit(connect({ path: '\0nobody' }).on('error', () => {})), false);
	}
	now = 20_000;
	gate.admit(connect({ path: '\0nobody' }).on('error', () => {}));
	assert.deepEqual(lines, [
		['too many connections on client endpoint', { 'last-remote-addr': '', 'bound-of': 'all', dropped: 1 }],
		['too many connections on client endpoint', { 'last-remote-addr': '', 'bound-of': 'all', dropped: 100 }],
	]);
});

test('connection gate: the limit fits the open file limit, split among the API workers', () => {
	const limits =
		'Limit                     Soft Limit           Hard Limit           Units\nMax open files            4096                 4096                 files\n';
	assert.equal(affordableConnections(16_384, 1, limits), 3_840);
	assert.equal(affordableConnections(16_384, 2, limits), 1_920);
	assert.equal(affordableConnections(100, 2, limits), 100);
	assert.equal(affordableConnections(100, 2, null), 100);
	assert.equal(affordableConnections(100, 1, limits.replaceAll('4096', 'unlimited')), 100);
});
