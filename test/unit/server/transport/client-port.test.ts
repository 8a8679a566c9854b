import assert from 'node:assert/strict';
import { createServer } from 'node:net';
import { after, before, test } from 'node:test';
import { FatalError } from '../../../../src/base/exit-codes.ts';
import { ConnectionGate } from '../../../../src/net/connection-gate.ts';
import { etcdserverpb } from '../../../../src/protocol/etcdpb/generated/messages.js';
import { SILENT } from '../../../../src/protocol/interfaces/logger.ts';
import { openClientListeners } from '../../../../src/server/transport/client-listener.ts';
import { openApiFrontEnd } from '../../../../src/server/transport/front-end.ts';
import { unlimitedPools } from '../../../support/fakes/idle-ports.ts';
import { HTTP2_DEFAULTS } from '../../../support/fakes/server-ports.ts';
import { FRONT_END_DEFAULTS, FrontEndHarness, MAX_MESSAGE_BYTES, refusal, workerPorts } from '../grpc/front-end-harness.ts';
import { MemoryWorker } from '../grpc/memory-worker.ts';
import { changesOver } from '../member-changes-port.ts';
import { closed, framed, openSession, openSocket, request, talk } from './client-raw.ts';

const PUT = '/etcdserverpb.KV/Put';
const ONE_PUT = Buffer.from(etcdserverpb.PutRequest.encode({ key: Buffer.from('k'), value: Buffer.from('v') }).finish());

let harness: FrontEndHarness;

function generousGate(): ConnectionGate {
	return new ConnectionGate({ endpoint: 'client', connectionsMax: 100, addressConnectionsMax: 100 }, SILENT);
}

before(async () => {
	harness = await FrontEndHarness.open([{ path: '/v2/', handle: (_request, response) => response.end('v2') }]);
});

after(() => harness.close());

async function assertOthersAreServed(): Promise<void> {
	assert.equal((await harness.call(PUT, ONE_PUT)).status, 0);
	assert.equal((await fetch(`${harness.url}/version`)).status, 200);
}

test('client port: HTTP/1.1 and HTTP/2 are served side by side', async () => {
	await assertOthersAreServed();
});

test('client port: routes: serves version, health and everything under a prefix, and 404 for other paths', async () => {
	const version = await fetch(`${harness.url}/version`);
	assert.deepEqual(await version.json(), { etcdserver: '3.7.0', etcdcluster: '3.7.0', storage: '3.7.0' });
	assert.equal(await (await fetch(`${harness.url}/health`)).text(), '{"health":"true","reason":""}');
	for (const path of ['/v2', '/v2/', '/v2/keys/a?b=c']) {
		assert.equal(await (await fetch(harness.url + path)).text(), 'v2', path);
	}
	for (const path of ['/', '/v2x', '/version/', '/nothing']) {
		const response = await fetch(harness.url + path);
		assert.deepEqual([response.status, await response.text()], [404, '404 page not found\n'], path);
	}
	const posted = await fetch(`${harness.url}/health`, { method: 'POST', body: 'x' });
	assert.deepEqual([posted.status, posted.headers.get('allow')], [405, 'GET']);
});

test('client port: metrics: memory and CPU of the process, in the format that etcdctl reads', async () => {
	const response = await fetch(`${harness.url}/metrics`);
	assert.equal(response.headers.get('content-type'), 'text/plain; version=0.0.4; charset=utf-8');
	const text = await response.text();
	for (const name of ['process_resident_memory_bytes', 'process_cpu_seconds_total']) {
		const [, value] = new RegExp(`^# HELP ${name} .*\n# TYPE ${name} (?:gauge|counter)\n${name} ([\\d.]+)$`, 'm').exec(text) ?? [];
		assert.ok(Number(value) > 0, text);
	}
});

test('client port: metrics: uptime checks may use any method', async () => {
	const head = await fetch(`${harness.url}/metrics`, { method: 'HEAD' });
	assert.deepEqual([head.status, await head.text()], [200, '']);
	assert.equal((await fetch(`${harness.url}/metrics`, { method: 'POST', body: 'x' })).status, 200);
});

test('client port: metrics: the page is gzipped if the client accepts gzip', async () => {
	const scrape = async (accepted: string): Promise<readonly (string | null)[]> => {
		const response = await fetch(`${harness.url}/metrics`, { headers: { 'accept-encoding': accepted } });
		const isPage = (await response.text()).includes('process_cpu_seconds_total');
		return [response.headers.get('content-encoding'), String(isPage)];
	};
	assert.deepEqual(await scrape('gzip'), ['gzip', 'true']);
	assert.deepEqual(await scrape('identity'), [null, 'true']);
	assert.deepEqual(await scrape('gzip;q=0'), [null, 'true']);
});

test('client port: an absolute-form request target is served by its path', async () => {
	const response = await talk(harness.port, 'GET http://127.0.0.1/version HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n');
	assert.match(response, /^HTTP\/1\.1 200 .*"etcdserver"/s);
});

test('client port: a path with a doubled slash is redirected to the clean path, if that exists', async () => {
	for (const [path, status, to] of [
		['//version', 307, '/version'],
		['/v3//kv/range?a=b', 307, '/v3/kv/range?a=b'],
		['//nothing', 404, null],
	] as const) {
		const response = await fetch(harness.url + path, { redirect: 'manual' });
		assert.deepEqual([response.status, response.headers.get('location')], [status, to], path);
	}
});

test('client port: health: reports a missing leader and a failed read; a serializable check needs no leader', async () => {
	const { worker } = harness;
	const before = worker.leaderView;
	worker.leaderView = { ...before, leader: 0 as never };
	const without = await fetch(`${harness.url}/health`);
	assert.deepEqual([without.status, await without.text()], [503, '{"health":"false","reason":"RAFT NO LEADER"}']);
	assert.equal((await fetch(`${harness.url}/health?serializable=true`)).status, 200);
	worker.leaderView = before;
	worker.refusal = 19;
	const failing = await fetch(`${harness.url}/health`);
	worker.refusal = 0;
	assert.deepEqual([failing.status, await failing.text()], [503, '{"health":"false","reason":"RANGE ERROR:etcdserver: request timed out"}']);
});

test('client port: garbage gets a 400 and a closed connection, without affecting other clients', async () => {
	assert.match(await talk(harness.port, `\x16\x03\x01${'\xff'.repeat(300)}\r\n\r\n`), /^HTTP\/1\.1 400/);
	await assertOthersAreServed();
});

test('client port: a preface followed by garbage closes only that connection', async () => {
	await talk(harness.port, Buffer.concat([Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'), Buffer.alloc(400_000, 0xfe)]));
	await assertOthersAreServed();
});

test('client port: a client that half-closes after its request still gets the response', async () => {
	assert.match(await talk(harness.port, 'GET /version HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n', false), /"etcdserver":"3\.7\.0"/);
});

test('client port: a request that arrives byte by byte is served', async () => {
	const socket = openSocket(harness.port);
	const response = new Promise<string>((resolve) => {
		let received = '';
		socket.on('data', (part) => {
			received += part.toString();
		});
		socket.on('close', () => resolve(received));
	});
	for (const character of 'GET /version HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n') {
		await new Promise((resolve) => socket.write(character, resolve));
	}
	assert.match(await response, /^HTTP\/1\.1 200/);
});

test('client port: headers above 16 KiB are rejected', async () => {
	assert.match(await talk(harness.port, `GET / HTTP/1.1\r\nHost: localhost\r\nX: ${'x'.repeat(20_000)}\r\n\r\n`), /^HTTP\/1\.1 431/);
});

test('grpc engine: advertises its limits in SETTINGS', async () => {
	const session = openSession(harness.port);
	await request(session, { ':path': PUT }, framed(ONE_PUT));
	const { maxConcurrentStreams, maxHeaderListSize } = session.remoteSettings;
	session.close();
	assert.deepEqual([maxConcurrentStreams, maxHeaderListSize], [100, 262_144]);
});

test('grpc engine: an oversized request is rejected by its declared length, with the message of grpc-go', async () => {
	const outcome = await harness.call(PUT, Buffer.alloc(MAX_MESSAGE_BYTES + 1));
	assert.deepEqual(refusal(outcome), [8, `grpc: received message larger than max (${MAX_MESSAGE_BYTES + 1} vs. ${MAX_MESSAGE_BYTES})`]);
	const session = openSession(harness.port);
	const response = await request(session, { ':path': PUT }, Buffer.from([0, 0x7f, 0xff, 0xff, 0xff]), false);
	assert.equal(response.grpcStatus, '8');
	session.close();
	await assertOthersAreServed();
});

test('grpc engine: each framing error is rejected with its own message', async () => {
	const session = openSession(harness.port);
	const cases = [
		[framed(ONE_PUT, 1), '13', 'grpc: compressed flag set with identity or empty encoding'],
		[framed(ONE_PUT, 9), '13', 'grpc: received unexpected payload format 9'],
		[framed(ONE_PUT).subarray(0, 7), '2', 'unexpected EOF'],
		[Buffer.concat([framed(ONE_PUT), framed(ONE_PUT)]), '13', 'cardinality violation: received multiple request messages for a unary method'],
		[Buffer.alloc(0), '13', 'cardinality violation: received no request message from non-client-streaming RPC'],
	] as const;
	for (const [body, status, message] of cases) {
		const response = await request(session, { ':path': PUT }, body);
		assert.deepEqual([response.grpcStatus, response.message], [status, message]);
	}
	const good = await request(session, { ':path': PUT }, framed(ONE_PUT));
	assert.equal(good.grpcStatus, '0', 'the connection stays usable');
	session.close();
});

test('grpc engine: invalid or unsupported gRPC requests are rejected before they reach a service', async () => {
	const session = openSession(harness.port);
	const cases = [
		[{ ':path': PUT, 'content-type': 'application/json' }, 415, '3'],
		[{ ':path': PUT, ':method': 'PUT' }, 405, '13'],
		[{ ':path': PUT, 'grpc-encoding': 'snappy' }, 200, '12'],
		[{ ':path': PUT, 'grpc-timeout': 'soon' }, 400, '13'],
		[{ ':path': '//etcdserverpb.KV/Put' }, 200, '12'],
		[{ ':path': '/etcdserverpb.KV/%50ut' }, 200, '12'],
	] as const;
	const proposed = harness.worker.proposed.length;
	for (const [headers, httpStatus, grpcStatus] of cases) {
		const response = await request(session, headers, framed(ONE_PUT));
		assert.deepEqual([response.httpStatus, response.grpcStatus], [httpStatus, grpcStatus], JSON.stringify(headers));
	}
	assert.equal(harness.worker.proposed.length, proposed);
	session.close();
});

test('grpc engine: a message is reassembled from many frames', async () => {
	const session = openSession(harness.port);
	const value = Buffer.alloc(3_000, 'v');
	const bytes = framed(Buffer.from(etcdserverpb.PutRequest.encode({ key: Buffer.from('big'), value }).finish()));
	const stream = session.request({ ':method': 'POST', ':path': PUT, 'content-type': 'application/grpc', te: 'trailers' });
	const status = new Promise((resolve) => stream.on('trailers', (trailers) => resolve(trailers['grpc-status'])));
	stream.resume();
	for (let at = 0; at < bytes.length; at += 100) {
		await new Promise((resolve) => stream.write(bytes.subarray(at, at + 100), resolve));
	}
	stream.end();
	assert.equal(await status, '0');
	session.close();
});

test('grpc engine: a deadline ends the wait, not the proposal', async () => {
	harness.worker.holds = true;
	const proposed = harness.worker.proposed.length;
	const session = openSession(harness.port);
	const response = await request(session, { ':path': PUT, 'grpc-timeout': '50m' }, framed(ONE_PUT));
	harness.worker.holds = false;
	assert.deepEqual([response.grpcStatus, response.message], ['4', 'context deadline exceeded']);
	assert.equal(harness.worker.proposed.length, proposed + 1);
	session.close();
});

test('grpc engine: clients that disconnect mid-request do not affect others', async () => {
	for (let i = 0; i < 20; i++) {
		const session = openSession(harness.port);
		const stream = session.request({ ':method': 'POST', ':path': PUT, 'content-type': 'application/grpc', te: 'trailers' });
		stream.on('error', () => {});
		await new Promise((resolve) => stream.write(framed(ONE_PUT).subarray(0, 4), resolve));
		if (i % 2 === 0) {
			stream.close(8);
		}
		session.destroy();
	}
	await assertOthersAreServed();
});

test('grpc engine: a ping flood closes the connection with too_many_pings', async () => {
	const session = openSession(harness.port);
	await new Promise((resolve) => session.once('connect', resolve));
	const reason = new Promise<string>((resolve) => {
		session.on('goaway', (code, _last, data) => resolve(`${code} ${Buffer.from(data ?? []).toString()}`));
	});
	for (let i = 0; i < 100 && !session.destroyed; i++) {
		await new Promise<void>((resolve) => {
			session.ping(() => resolve());
		});
	}
	assert.equal(await reason, '11 too_many_pings');
	session.destroy();
	await assertOthersAreServed();
});

function listen(urls: readonly string[]) {
	const serves = { grpc: true, http: null, withoutCertificate: null };
	const access = { hosts: [], ownHosts: [], origins: [] };
	const listener = { kind: 'client', option: '--listen-client-urls', urls, serves, access, tls: null, reusePort: false } as const;
	const transport = { ...HTTP2_DEFAULTS, pools: unlimitedPools(), messageBytesMax: 1_024, maxConcurrentStreams: 1 };
	return openClientListeners({ listeners: [listener], transport }, { services: { find: () => 'unknown' }, gate: generousGate(), logger: SILENT });
}

test('client port: a port in use is a fatal error that names the option and the URL', async () => {
	const taken = createServer();
	await new Promise<void>((resolve) => taken.listen(0, '127.0.0.1', resolve));
	const { port } = taken.address() as { port: number };
	const url = `http://127.0.0.1:${port}`;
	await assert.rejects(listen(['http://127.0.0.1:0', url]), (error) => {
		assert(error instanceof FatalError);
		assert.deepEqual([error.reason, error.message.includes('--listen-client-urls'), error.message.includes(url)], ['listen_failed', true, true]);
		return true;
	});
	taken.close();
});

test('client port: localhost binds 127.0.0.1 first', async () => {
	const listener = await listen(['http://localhost:0']);
	await listener.close();
	assert.match(listener.bound[0]?.urls[0] ?? '', /^http:\/\/127\.0\.0\.1:\d+$/);
});

test('client port: shutdown completes requests in flight and accepts no new ones', async () => {
	const other = await FrontEndHarness.open();
	await other.call(PUT, ONE_PUT);
	const begun = other.call(PUT, ONE_PUT);
	const idle = openSocket(other.port);
	await new Promise((resolve) => idle.once('connect', resolve));
	const idleClosed = closed(idle);
	await other.worker.whenProposed(2);
	other.frontEnd.stopAccepting();
	assert.equal((await begun).status, 0);
	await idleClosed;
	await other.close();
	await assert.rejects(fetch(`${other.url}/version`));
});

test('client port: shutdown does not wait for calls that never end', async () => {
	const worker = new MemoryWorker();
	worker.holds = true;
	const options = {
		...FRONT_END_DEFAULTS,
		reusePort: false,
		maxRequestBytes: 1_000,
		maxTxnOps: 1,
		minLeaseTtlSeconds: 2,
		quotaBytes: -1,
		maxConcurrentStreams: 10,
		memberId: '1',
		clusterId: '2',
		access: { hosts: [], ownHosts: [], origins: [] },
		connectionsMax: 100,
		addressConnectionsMax: 100,
	};
	const ports = {
		worker,
		fileSizes: () => ({ fileBytes: 0, usedBytes: 0 }),
		storeSizes: () => ({ fileBytes: 0, usedBytes: 0, freeBytes: null }),
		changes: changesOver(worker),
		...(await workerPorts(worker)),
		snapshots: { begin: () => () => {} },
		logger: SILENT,
		scrape: async () => '',
		routes: [],
	};
	const frontEnd = await openApiFrontEnd(
		{ listenUrls: ['http://127.0.0.1:0'], listenHttpUrls: [], listenMetricsUrls: [], tls: null, ...options },
		ports,
	);
	const port = Number(new URL(frontEnd.urls[0] ?? '').port);
	const session = openSession(port);
	const never = request(session, { ':path': PUT }, framed(ONE_PUT));
	await worker.whenProposed(1);
	await frontEnd.close();
	assert.equal((await never).grpcStatus, undefined);
	session.destroy();
});
