/** A write that may have been applied is never reported as refused, and never sent twice. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { createServer, type OutgoingHttpHeaders } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { CODES, GRPC } from '../../../../src/base/error-codes.ts';
import { Channel } from '../../../../src/clients/library/channel.ts';
import { Client, RpcError, UnknownOutcomeError } from '../../../../src/clients/library/node.ts';
import { Requests } from '../../../../src/clients/library/requests.ts';
import { Client as WebClient } from '../../../../src/clients/library/web.ts';
import { Cluster } from '../../../../src/proxy/forward.ts';
import { ctlInProcess } from '../../../clients/ctl/transcript.ts';
import { FakeTransport } from './fake-transport.ts';

const GRPC_HEADERS = { ':status': 200, 'content-type': 'application/grpc' };

function failure(status: number, text: string): OutgoingHttpHeaders {
	return { ...GRPC_HEADERS, 'grpc-status': status, 'grpc-message': text };
}

/** Starts a server that fails its first call with these headers, if any, and responds to other calls with an empty response header. */
async function serve(t: TestContext, first: OutgoingHttpHeaders | null): Promise<string> {
	let calls = 0;
	const server = createServer().on('stream', (stream) => {
		stream.on('error', () => {}).resume();
		if (calls++ === 0 && first !== null) {
			stream.respond(first, { endStream: true });
			return;
		}
		stream.respond(GRPC_HEADERS, { waitForTrailers: true });
		stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }));
		stream.end(Uint8Array.of(0, 0, 0, 0, 2, 0x0a, 0));
	});
	await once(server.listen(0, '127.0.0.1'), 'listening');
	t.after(() => server.close());
	return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const AFTER_EXECUTION = {
	'this release': failure(CODES.response_too_large.grpc, CODES.response_too_large.text),
	'a release with another text': failure(8, 'etcdserver: the request was executed, but its response is larger than 2 GiB'),
	etcd: failure(8, 'trying to send message larger than max (2200000000 vs. 2147483647)'),
	'a load balancer': { ':status': 504 },
};

for (const [sender, headers] of Object.entries(AFTER_EXECUTION)) {
	test(`client: outcomes: the error of ${sender} for a lost response is no refusal`, async (t) => {
		const client = new Client({ endpoints: [await serve(t, headers)], timeoutMs: 60_000 });
		t.after(() => client.close());
		await assert.rejects(client.put('a', 'b'), UnknownOutcomeError);
	});
}

test("client: outcomes: a load balancer's error page is no refusal in a browser", async (t) => {
	let puts = 0;
	const server = createHttpServer((request, response) => {
		const isFirstPut = request.url === '/v3/kv/put' && puts++ === 0;
		response.writeHead(isFirstPut ? 502 : 200, { connection: 'close' }).end(isFirstPut ? '<h1>Bad Gateway</h1>' : '{}');
	});
	await once(server.listen(0, '127.0.0.1'), 'listening');
	t.after(() => server.close());
	const client = new WebClient({ endpoints: [`127.0.0.1:${(server.address() as AddressInfo).port}`], timeoutMs: 60_000 });
	t.after(() => client.close());
	await assert.rejects(client.put('a', 'b'), UnknownOutcomeError);
});

test('client: outcomes: a refused retry does not hide that the first attempt may have been applied', async () => {
	const rows = [CODES.timeout, CODES.permission_denied];
	const transport = new FakeTransport((_, count) => new RpcError(rows[count].grpc, rows[count].text));
	await assert.rejects(new Requests(transport, 60_000).repeatable('Lease/LeaseRevoke', { ID: '1' }), { outcome: 'unknown' });
});

test('client: outcomes: an error is a refusal exactly if the error table lists it as one', () => {
	const wrong = Object.values(CODES).filter(
		({ grpc, text, outcome }) => (new RpcError(grpc, text).outcome === 'refused') !== (outcome === 'refused'),
	);
	assert.deepEqual(wrong, []);
});

test('errors: a write that may have been applied has no status that clients take for a refusal', () => {
	const statuses = Object.values(CODES).flatMap(({ grpc, outcome }) => (outcome === 'refused' ? [] : [grpc]));
	assert.deepEqual(new Set(statuses), new Set([GRPC.ok, GRPC.unknown, GRPC.unavailable]));
});

test('ctl: outcomes: exactly the errors with an unknown outcome get a warning', async (t) => {
	const warned = [];
	for (const { grpc, text } of [CODES.stopped, CODES.corrupt, CODES.response_too_large]) {
		const endpoint = await serve(t, failure(grpc, text));
		const { stderr } = await ctlInProcess(['--endpoints', endpoint, '--dial-timeout=60s', '--command-timeout=60s', 'put', 'a', 'b'], '');
		warned.push(stderr.includes('may or may not'));
	}
	assert.deepEqual(warned, [true, false, false]);
});

test('proxy: outcomes: a write whose response exceeds the limit of the proxy is not reported as refused', async (t) => {
	const channel = new Channel({ endpoints: [await serve(t, null)], connectMs: 60_000 });
	const cluster = new Cluster({ tls: null, responseBytesMax: 1 }, { channel, translations: {} });
	t.after(() => cluster.close());
	const outcomes: string[] = [];
	const fail = (status: number, text: string) => outcomes.push(new RpcError(status, text).outcome);
	await cluster.forward('/etcdserverpb.KV/Put', Uint8Array.of(), { metadata: () => null, fail });
	assert.deepEqual(outcomes, ['unknown']);
});
