/** Membership changes over HTTP, with etcd's statuses and bodies. */
import assert from 'node:assert/strict';
import { afterEach, beforeEach, test } from 'node:test';
import { CODES } from '../../../../src/base/error-codes.ts';
import { list } from '../../../../src/state/members/table.ts';
import { type FakeWorker, fakeWorker, type Served, serveV2 } from './fake-worker.ts';

const JSON_TYPE = { 'Content-Type': 'application/json' };
const PEER = 'http://10.0.0.9:2380';
const ALONE = '8e9e05c52164694d';
let worker: FakeWorker;
let served: Served;

beforeEach(async () => {
	worker = fakeWorker();
	served = await serveV2(worker, { maxRequestBytes: 10_000 });
});

afterEach(() => served.close());

async function call(method: string, path: string, body = '', headers: Record<string, string> = JSON_TYPE): Promise<readonly [number, string]> {
	const response = await fetch(`${served.url}/v2/members${path}`, { method, headers, ...(body === '' ? {} : { body }) });
	return [response.status, await response.text()];
}

const urls = (...peerURLs: readonly string[]): string => JSON.stringify({ peerURLs });

test('v2: members: a peer URL whose host name ends in a number is accepted, as in etcd', async () => {
	const [status, body] = await call('POST', '', urls('http://etcd.2:31390'));
	assert.deepEqual([status, JSON.parse(body).peerURLs], [201, ['http://etcd.2:31390']]);
});

test('v2: members: adding a member returns it', async () => {
	const [status, body] = await call('POST', '', urls(PEER));
	const id = worker.reader.read(list).at(-1)?.id;
	assert.deepEqual([status, body], [201, `{"id":"${id}","name":"","peerURLs":["${PEER}"],"clientURLs":[]}\n`]);
});

test('v2: members: updating and removing a member return 204 without a body', async () => {
	assert.deepEqual(await call('PUT', `/${ALONE}`, urls(PEER)), [204, '']);
	await call('POST', '', urls('http://10.0.0.8:2380'));
	const id = worker.reader.read(list).at(-1)?.id;
	assert.deepEqual(await call('DELETE', `/${id}`), [204, '']);
	assert.deepEqual(
		worker.reader.read(list).map(({ peerUrls }) => peerUrls),
		[[PEER]],
	);
});

test('v2: members: a removed ID stays permanently removed', async () => {
	await call('POST', '', urls(PEER));
	const id = worker.reader.read(list).at(-1)?.id ?? '';
	await call('DELETE', `/${id}`);
	const gone = [410, `{"message":"Member permanently removed: ${id}"}`];
	assert.deepEqual(await call('DELETE', `/${id}`), gone);
	assert.deepEqual(await call('PUT', `/${id}`, urls('http://10.0.0.8:1')), gone);
});

const REFUSALS: readonly { readonly what: string; readonly request: Parameters<typeof call>; readonly response: readonly [number, string] }[] = [
	{ what: 'a duplicate peer URL', request: ['POST', '', urls('http://127.0.0.1:2380')], response: [409, '{"message":"membership: peerURL exists"}'] },
	{ what: 'removing an unknown ID', request: ['DELETE', '/abc'], response: [404, '{"message":"No such member: abc"}'] },
	{ what: 'an unknown ID with leading zeros', request: ['DELETE', '/0ABC'], response: [404, '{"message":"No such member: abc"}'] },
	{ what: 'an invalid ID', request: ['DELETE', '/x-y'], response: [404, '{"message":"No such member: x-y"}'] },
	{ what: 'updating an unknown ID', request: ['PUT', '/abc', urls(PEER)], response: [404, '{"message":"No such member: abc"}'] },
	{
		what: 'another content type',
		request: ['POST', '', urls(PEER), { 'Content-Type': 'text/html; charset=utf-8' }],
		response: [415, '{"message":"Bad Content-Type text/html, accept application/json"}'],
	},
	{ what: 'an empty URL list', request: ['POST', '', '{}'], response: [400, '{"message":"no valid URLs given"}'] },
	{
		what: 'a URL with a path',
		request: ['POST', '', urls('http://a:1/b')],
		response: [400, '{"message":"URL must not contain a path: http://a:1/b"}'],
	},
	{
		what: 'a URL without a port',
		request: ['POST', '', urls('http://a')],
		response: [400, '{"message":"URL address does not have the form \\"host:port\\": http://a"}'],
	},
	{
		what: 'a port above 65535',
		request: ['POST', '', urls('http://etcd.2:65536')],
		response: [400, '{"message":"URL address does not have the form \\"host:port\\": http://etcd.2:65536"}'],
	},
	{
		what: 'an unsupported scheme',
		request: ['POST', '', urls('ftp://a:1')],
		response: [400, '{"message":"URL scheme must be http, https, unix, or unixs: ftp://a:1"}'],
	},
	{ what: 'removing the last member', request: ['DELETE', `/${ALONE}`], response: [500, '{"message":"Internal Server Error"}'] },
];

for (const { what, request, response } of REFUSALS) {
	test(`v2: members: ${what} is rejected with ${response[0]}`, async () => {
		assert.deepEqual(await call(...request), response);
		assert.equal(worker.reader.read(list).length, 1);
	});
}

test('v2: members: a body that is not JSON is rejected with 400', async () => {
	assert.equal((await call('POST', '', 'peerURLs=x'))[0], 400);
});

test('v2: members: a timeout is an internal error, not a rejection', async () => {
	worker.refuseWith = CODES.timeout.code;
	assert.deepEqual(await call('POST', '', urls(PEER)), [500, '{"message":"Internal Server Error"}']);
});
