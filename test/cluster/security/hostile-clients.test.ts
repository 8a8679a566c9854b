/**
 * Tests a real member against broken or malicious clients. Bad requests get etcd's error messages, and long keys work like any others. Silent,
 * half-open or garbage connections on either port use bounded memory while another client is served.
 */
// Tier: extended
// Placement: own
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { type ClientHttp2Session, connect as connectHttp2 } from 'node:http2';
import { connect, type Socket } from 'node:net';
import { after, before, test } from 'node:test';
import { EMPTY_BYTES } from '../../../src/base/bytes.ts';
import { GrpcClient, type Method, RpcError } from '../../support/clients/grpc-client.ts';
import { isFullForm } from '../../support/full-form.ts';
import { type Member, startMember } from '../../support/members/member.ts';

const CONNECTIONS = 500;
const PUTS_MEANWHILE = isFullForm ? 300 : 60;
const GROWTH_BYTES_MAX = 64 * 2 ** 20;
const DEADLINE_MS = 5_000;
const GREEDY_KEYS = isFullForm ? 80 : 32;
const GREEDY_REQUESTS = 25;
const MEBIBYTE = 2 ** 20;

let member: Member;
before(async () => {
	member = await startMember();
});
after(async () => {
	member.client.close();
	await member.kill();
});

function raw(path: string): Method<Uint8Array, Uint8Array> {
	return { path, encode: (bytes) => bytes, decode: (bytes) => bytes };
}

/** Sends `bytes` as a request, and returns the gRPC status and message of its rejection. */
async function refusal(path: string, bytes: Uint8Array): Promise<readonly [number, string]> {
	const client = new GrpcClient(member.clientUrl);
	try {
		await client.call(raw(path), bytes, DEADLINE_MS);
	} catch (error) {
		assert.ok(error instanceof RpcError, String(error));
		return [error.grpcStatus, error.message];
	} finally {
		client.close();
	}
	throw new Error(`${path} was not rejected`);
}

/** Encodes a PutRequest manually: field 1 is the key and field 2 the value. */
function putRequest(key: Uint8Array, value: Uint8Array): Uint8Array {
	return Buffer.concat([field(1, key), field(2, value)]);
}

function field(number: number, bytes: Uint8Array): Uint8Array {
	const head = [(number << 3) | 2];
	for (let remaining = bytes.length; ; remaining >>>= 7) {
		head.push(remaining > 127 ? (remaining & 127) | 128 : remaining);
		if (remaining <= 127) {
			return Buffer.concat([Buffer.from(head), bytes]);
		}
	}
}

const KEY = Buffer.from('k');
const PUT = '/etcdserverpb.KV/Put';
const BAD_REQUESTS: readonly (readonly [string, string, Uint8Array, number, RegExp])[] = [
	['an empty key', PUT, putRequest(EMPTY_BYTES, KEY), 3, /^etcdserver: key is not provided$/],
	['an empty message', PUT, EMPTY_BYTES, 3, /^etcdserver: key is not provided$/],
	['more than --max-request-bytes', PUT, putRequest(KEY, Buffer.alloc(1.75 * MEBIBYTE)), 3, /^etcdserver: request is too large$/],
	[
		'a message above the gRPC size limit',
		PUT,
		putRequest(KEY, Buffer.alloc(3 * MEBIBYTE)),
		8,
		/^grpc: received message larger than max \(\d+ vs\. 2097152\)$/,
	],
	['a malformed message', PUT, Buffer.from([0x0a, 0xff, 0xff]), 13, /^grpc: error unmarshalling request: /],
	['an unknown method', '/etcdserverpb.KV/Nope', EMPTY_BYTES, 12, /^unknown method Nope for service etcdserverpb\.KV$/],
	['an unknown service', '/etcdserverpb.Nope/Put', EMPTY_BYTES, 12, /^unknown service etcdserverpb\.Nope$/],
	['a malformed path', '/', EMPTY_BYTES, 12, /^malformed method name: "\/"$/],
];

for (const [what, path, bytes, status, expected] of BAD_REQUESTS) {
	test(`cluster: bad request: ${what} is rejected with etcd's status and message`, async () => {
		const [found, message] = await refusal(path, bytes);
		assert.equal(found, status, message);
		assert.match(message, expected);
	});
}

for (const length of [511, 512, 1_978, 1_979, 4_096, 65_536, MEBIBYTE]) {
	test(`cluster: long key: a key of ${length} bytes can be put, read and deleted`, async () => {
		const key = `long/${'x'.repeat(length - 5)}`;
		await member.client.put(key, `${length}`);
		assert.equal(await member.client.get(key), `${length}`);
		assert.equal(await member.client.delete(key), 1);
		assert.equal(await member.client.get(key), null);
	});
}

const BAD_FORMS: readonly (readonly [string, string, number, number])[] = [
	['prevIndex=many', 'value=1', 400, 203],
	['prevExist=perhaps', 'value=1', 400, 209],
	['', 'value=1&ttl=soon', 400, 202],
	['', 'value=%zz', 400, 210],
	['dir=maybe', '', 400, 209],
];

for (const [query, body, status, errorCode] of BAD_FORMS) {
	test(`cluster: bad form: PUT with "${query || body}" is rejected with errorCode ${errorCode}`, async () => {
		const headers = { 'content-type': 'application/x-www-form-urlencoded' };
		const response = await fetch(`${member.clientUrl}/v2/keys/form?${query}`, { method: 'PUT', body, headers });
		assert.deepEqual([response.status, ((await response.json()) as { errorCode: number }).errorCode], [status, errorCode]);
	});
}

test('cluster: pprof: returns 404 without --enable-pprof', async () => {
	assert.equal((await fetch(`${member.clientUrl}/debug/pprof/`)).status, 404);
});

/** The bytes that each hostile connection sends. It then stays open and silent. */
const PAYLOADS: Readonly<Record<string, Uint8Array>> = {
	nothing: EMPTY_BYTES,
	'half a preface': Buffer.from('PRI * HTTP/2.0\r\n'),
	'a preface': Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'),
	'a preface and garbage': Buffer.concat([Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'), Buffer.alloc(4_096, 0xa5)]),
	'unterminated headers': Buffer.from(`GET /version HTTP/1.1\r\nHost: localhost\r\nX-Long: ${'y'.repeat(8_000)}`),
	'an incomplete body': Buffer.from('PUT /v2/keys/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1000000\r\n\r\nvalue='),
	garbage: Buffer.alloc(65_536, 0xa5),
	'a TLS hello': Buffer.from('16030100c8010000c40303', 'hex'),
};

function openHostile(port: number): Promise<Socket[]> {
	const payloads = Object.values(PAYLOADS);
	return Promise.all(
		Array.from(
			{ length: CONNECTIONS },
			(_, i) =>
				new Promise<Socket>((resolve) => {
					const socket = connect(port, '127.0.0.1', () => {
						socket.write(payloads[i % payloads.length] ?? EMPTY_BYTES);
						resolve(socket);
					});
					// The server may reset the connection.
					socket.on('error', () => {});
					socket.resume();
				}),
		),
	);
}

/** Excludes mapped files: those are the store's pages, which the kernel can reclaim. */
function anonymousBytes(pid: number): number {
	return 1_024 * Number(/RssAnon:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]);
}

async function putMany(prefix: string): Promise<void> {
	for (let i = 0; i < PUTS_MEANWHILE; i++) {
		await member.client.put(`${prefix}/${i}`, 'v', DEADLINE_MS);
	}
}

/** Sends many concurrent ranges over one connection and never reads the responses, so the flow-control windows stay small. */
function requestWithoutReading(url: string, ...fields: readonly Uint8Array[]): ClientHttp2Session {
	const session = connectHttp2(url, { settings: { initialWindowSize: 1_000 } });
	session.on('error', () => {});
	const message = Buffer.concat(fields);
	const head = Buffer.from([0, 0, 0, 0, message.length]);
	for (let i = 0; i < GREEDY_REQUESTS; i++) {
		const stream = session.request({ ':method': 'POST', ':path': '/etcdserverpb.KV/Range', 'content-type': 'application/grpc', te: 'trailers' });
		stream.on('error', () => {});
		stream.end(Buffer.concat([head, message]));
	}
	return session;
}

if (process.platform === 'linux') {
	for (const listener of ['clientUrl', 'peerUrl'] as const) {
		test(`cluster: hostile connections: ${CONNECTIONS} on ${listener} use bounded memory, and another client's puts all succeed`, async () => {
			// Warm up, so that the growth caused by the puts alone is not attributed to the connections.
			await putMany('warm');
			const earlier = anonymousBytes(member.pid);
			const sockets = await openHostile(Number(new URL(member[listener]).port));
			await putMany(listener);
			const growth = anonymousBytes(member.pid) - earlier;
			const open = sockets.filter((socket) => !socket.closed).length;
			console.log(`figure: ${open} of ${CONNECTIONS} still open, ${Math.round(growth / MEBIBYTE)} MiB more than before`);
			for (const socket of sockets) {
				socket.destroy();
			}
			assert.ok(growth < GROWTH_BYTES_MAX, `memory grew by ${growth} bytes`);
		});
	}
	test('cluster: greedy client: unread responses use no more memory than one or two of them, and other clients are served', async () => {
		const value = 'x'.repeat(MEBIBYTE);
		for (let i = 0; i < GREEDY_KEYS; i++) {
			await member.client.put(`greedy/${i}`, value);
		}
		const earlier = anonymousBytes(member.pid);
		const session = requestWithoutReading(member.clientUrl, field(1, Buffer.from('greedy/')), field(2, Buffer.from('greedy0')));
		await putMany('beside');
		const growth = anonymousBytes(member.pid) - earlier;
		session.destroy();
		await putMany('after');
		console.log(`figure: ${GREEDY_REQUESTS} responses of ${GREEDY_KEYS} MiB requested, ${Math.round(growth / MEBIBYTE)} MiB more than before`);
		assert.ok(growth < (GREEDY_REQUESTS * GREEDY_KEYS * MEBIBYTE) / 4, `memory grew by ${growth} bytes`);
	});
}
