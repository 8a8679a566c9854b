/** Browser-based attacks on the client port (DNS rebinding, CSRF), sent as raw requests over HTTP/1.1 and HTTP/2. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { etcdserverpb } from '../../../../src/protocol/etcdpb/generated/messages.js';
import type { HttpRoute } from '../../../../src/server/http/router.ts';
import { FrontEndHarness } from '../grpc/front-end-harness.ts';
import { framed, openSession, request, talk } from './client-raw.ts';

const PUT = '/etcdserverpb.KV/Put';
const ONE_PUT = Buffer.from(etcdserverpb.PutRequest.encode({ key: Buffer.from('k'), value: Buffer.from('v') }).finish());

let reached = 0;
const V2: HttpRoute = {
	path: '/v2/',
	handle: (_request, response) => {
		reached += 1;
		response.end('reached');
	},
};

let usual: FrontEndHarness;
let open: FrontEndHarness;

before(async () => {
	usual = await FrontEndHarness.open([V2]);
	open = await FrontEndHarness.open([V2], {
		access: { hosts: ['db.example.com'], ownHosts: [], origins: ['https://app.example.com'] },
		listenMetricsUrls: ['http://127.0.0.1:0'],
	});
});

after(async () => {
	await usual.close();
	await open.close();
});

interface RawHttpResponse {
	readonly status: number;
	readonly head: string;
	readonly body: string;
}

async function send(harness: FrontEndHarness, method: string, ...headers: readonly string[]): Promise<RawHttpResponse> {
	const response = await talk(harness.port, [`${method} /v2/keys/a HTTP/1.1`, ...headers, 'Connection: close', '', ''].join('\r\n'));
	const [head = '', body = ''] = response.split('\r\n\r\n');
	return { status: Number(head.split(' ')[1]), head, body };
}

test('client access: a DNS-rebound host can neither read nor write', async () => {
	const earlier = reached;
	for (const method of ['GET', 'PUT', 'POST', 'DELETE', 'OPTIONS']) {
		const host = `evil.example:${usual.port}`;
		const { status, body } = await send(usual, method, `Host: ${host}`, `Origin: http://${host}`, 'Sec-Fetch-Site: same-origin');
		assert.equal(status, 403, method);
		assert.match(body, /--host-whitelist/, method);
	}
	assert.equal(reached, earlier);
});

test('client access: a rejection keeps the connection open, unless a request body follows', async () => {
	const refused = ['PUT /v2/keys/a HTTP/1.1', 'Host: evil.example', 'Origin: http://evil.example'];
	const close = ['GET /v2/keys/a HTTP/1.1', 'Host: localhost', 'Connection: close', '', ''].join('\r\n');
	assert.match(await talk(usual.port, [...refused, '', close].join('\r\n')), /^HTTP\/1\.1 403 .*HTTP\/1\.1 200 /s);
	const response = await talk(usual.port, [...refused, 'Content-Length: 1000000', '', 'value='].join('\r\n'));
	assert.match(response, /^HTTP\/1\.1 403 .*\r\nConnection: close\r\n/s);
});

test('client access: a cross-site form cannot write', async () => {
	const earlier = reached;
	const own = `Host: 127.0.0.1:${usual.port}`;
	const { status, head } = await send(usual, 'POST', own, 'Origin: http://evil.example', 'Sec-Fetch-Site: cross-site', 'Content-Length: 0');
	assert.equal(status, 403);
	assert.doesNotMatch(head, /access-control/i);
	assert.equal((await send(usual, 'GET', own, 'Sec-Fetch-Site: cross-site', 'Sec-Fetch-Mode: no-cors', 'Sec-Fetch-Dest: image')).status, 403);
	assert.equal(reached, earlier);
});

test('client access: a CORS preflight from another origin is rejected', async () => {
	const preflight = ['Origin: http://evil.example', 'Access-Control-Request-Method: PUT'];
	const { status, head } = await send(usual, 'OPTIONS', `Host: 127.0.0.1:${usual.port}`, ...preflight);
	assert.equal(status, 403);
	assert.doesNotMatch(head, /access-control/i);
});

test("client access: curl, direct navigation and a listed origin are served, the last with etcd's CORS headers", async () => {
	assert.equal((await send(usual, 'PUT', `Host: localhost:${usual.port}`)).status, 200);
	assert.equal((await send(usual, 'GET', `Host: localhost:${usual.port}`, 'Sec-Fetch-Site: none')).status, 200);
	const app = ['Host: db.example.com', 'Origin: https://app.example.com', 'Sec-Fetch-Site: cross-site'];
	for (const method of ['PUT', 'OPTIONS']) {
		const { status, head, body } = await send(open, method, ...app);
		assert.deepEqual([status, body], [200, method === 'PUT' ? 'reached' : ''], method);
		for (const line of [
			'Access-Control-Allow-Methods: POST, GET, OPTIONS, PUT, DELETE',
			'Access-Control-Allow-Origin: https://app.example.com',
			'Access-Control-Allow-Headers: accept, content-type, authorization',
		]) {
			assert.ok(head.includes(line), `${method}: ${head}`);
		}
	}
});

test('client access: with a whitelist, another host gets 421, as in etcd', async () => {
	assert.equal((await send(open, 'GET', 'Host: other.example.com')).status, 421);
	assert.equal((await send(open, 'GET', 'Host: db.example.com:2379')).status, 200);
});

test('client access: with a whitelist, health probes by IP address or without a Host are served, but a rebound page is not', async () => {
	for (const [head, status] of [
		['GET /health HTTP/1.1\r\nHost: 10.0.0.7:2379', 200],
		['GET /readyz/serializable_read HTTP/1.1\r\nHost: [::1]:2379', 200],
		['GET /health HTTP/1.0', 200],
		['GET /health HTTP/1.1\r\nHost: evil.example', 421],
	] as const) {
		assert.match(await talk(open.port, `${head}\r\nConnection: close\r\n\r\n`), new RegExp(`^HTTP/1.1 ${status} `), head);
	}
});

test('client access: with a whitelist, the metrics listener serves scrapes by IP address, as in etcd, but no cross-site page', async () => {
	const port = Number(new URL(open.frontEnd.urls[1] ?? '').port);
	const scrape = (...headers: readonly string[]): Promise<string> =>
		talk(port, ['GET /metrics HTTP/1.1', ...headers, 'Connection: close', '', ''].join('\r\n'));
	assert.match(await scrape(`Host: 127.0.0.1:${port}`), /^HTTP\/1\.1 200 /);
	assert.match(await scrape(`Host: 127.0.0.1:${port}`, 'Origin: http://evil.example', 'Sec-Fetch-Site: cross-site'), /^HTTP\/1\.1 403 /);
});

test('client access: a non-browser client may use any host name, but a page that hides its origin may not', async () => {
	const host = 'Host: etcd.example.com:2379';
	assert.equal((await send(usual, 'GET', host, 'User-Agent: curl/8.5.0')).status, 200);
	assert.equal((await send(usual, 'PUT', host, 'User-Agent: Go-http-client/1.1', 'Accept-Encoding: gzip')).status, 200);
	assert.equal((await send(usual, 'GET', host, 'User-Agent: curl/8.5.0', 'Accept-Language: ')).status, 403);
	assert.equal((await send(usual, 'GET', host, 'User-Agent: Mozilla/5.0')).status, 403);
});

test('client access: a second Host header does not bypass the check', async () => {
	assert.equal((await send(usual, 'GET', 'Host: evil.example', 'Host: localhost', 'Accept-Language: en')).status, 403);
});

test('client access: gRPC: a rebound host and a cross-origin page are rejected before they reach a service', async () => {
	const session = openSession(usual.port);
	const proposed = usual.worker.proposed.length;
	const own = `127.0.0.1:${usual.port}`;
	for (const headers of [
		{ ':authority': `evil.example:${usual.port}`, 'accept-language': 'en' },
		{ ':authority': own, origin: 'http://evil.example' },
		{ ':authority': own, 'sec-fetch-site': 'cross-site' },
		{ ':authority': own, origin: 'null', 'sec-fetch-site': 'same-site' },
	]) {
		const response = await request(session, { ':path': PUT, ...headers }, framed(ONE_PUT));
		assert.deepEqual([response.httpStatus, response.grpcStatus], [403, '7'], JSON.stringify(headers));
	}
	assert.equal(usual.worker.proposed.length, proposed);
	for (const headers of [
		{ ':authority': own },
		{ ':authority': 'etcd.example.com:2379' },
		{ ':authority': 'localhost' },
		{ ':authority': own, origin: `http://${own}` },
	]) {
		assert.equal((await request(session, { ':path': PUT, ...headers }, framed(ONE_PUT))).grpcStatus, '0', JSON.stringify(headers));
	}
	session.close();
});
