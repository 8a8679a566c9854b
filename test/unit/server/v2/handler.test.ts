/** The v2 front end over real HTTP with a fake API worker: redirects, errors, limits and members. Key responses are in against-etcd.test.ts. */
import assert from 'node:assert/strict';
import { request as send } from 'node:http';
import { after, before, test } from 'node:test';
import { NO_MEMBER, toSlot, toTerm } from '../../../../src/base/brand.ts';
import { CODES } from '../../../../src/base/error-codes.ts';
import { COMMAND_KIND } from '../../../../src/protocol/command.ts';
import type { MemberRecord } from '../../../../src/state/members/record.ts';
import { encodeV2Request, V2_DEFAULTS, V2_OPERATION } from '../../../../src/state/v2/request-codec.ts';
import { type FakeWorker, fakeWorker, type Served, serveV2 } from './fake-worker.ts';

const SELF = toSlot(1);
const OTHER = toSlot(2);
const UNPUBLISHED = toSlot(3);
const MEMBERS: readonly MemberRecord[] = [
	{ slot: SELF, id: 'b', name: 'one', peerUrls: ['http://peer:1'], clientUrls: ['http://one:2379', 'http://also-one:2379'], learner: false },
	{ slot: OTHER, id: 'a1', name: 'two', peerUrls: ['http://peer:2'], clientUrls: ['http://two:2379'], learner: false },
	{ slot: UNPUBLISHED, id: 'a', name: '', peerUrls: ['http://peer:3'], clientUrls: [], learner: false },
];

let worker: FakeWorker;
let served: Served;

before(async () => {
	worker = fakeWorker(MEMBERS);
	served = await serveV2(worker, { maxRequestBytes: 10_000 });
});
after(() => served.close());

function setLeader(by: typeof NO_MEMBER): void {
	worker.leaderView = { role: by === SELF ? 'leader' : 'follower', term: toTerm(2), leader: by };
}

function call(method: string, target: string, form?: string): Promise<Response> {
	const body = form === undefined ? {} : { body: form, headers: { 'content-type': 'application/x-www-form-urlencoded' } };
	return fetch(served.url + target, { method, redirect: 'manual', ...body });
}

test('v2: handler: a follower redirects a write to the leader with 307, keeping the path and raw query', async () => {
	setLeader(OTHER);
	const reply = await call('PUT', '/v2/keys/a%20b?prevExist=false&x=%2F', 'value=1');
	assert.equal(reply.status, 307);
	assert.equal(reply.headers.get('location'), 'http://two:2379/v2/keys/a%20b?prevExist=false&x=%2F');
});

for (const isChanged of [false, true]) {
	test(`v2: handler: a large listing shows one state if the tree ${isChanged ? 'changes' : 'stays the same'} while it is queued`, async (t) => {
		setLeader(SELF);
		const directory = `/v2/keys/queued-${isChanged}`;
		const names = ['a', 'b', 'c', 'd'];
		for (const name of names) {
			await call('PUT', `${directory}/${name}`, `value=${name.repeat(50_000)}`);
		}
		const pin = worker.reader.pin.bind(worker.reader);
		t.mock.method(worker.reader, 'pin', () => {
			if (isChanged) {
				const path = Buffer.from(`/queued-${isChanged}/a`);
				const body = encodeV2Request({ ...V2_DEFAULTS, operation: V2_OPERATION.delete, path, now: 0, expiration: 0 });
				worker.propose(COMMAND_KIND.v2, body, () => {});
			}
			return pin();
		});
		const { node } = await (await call('GET', directory)).json();
		assert.deepEqual(
			node.nodes.map(({ value }) => value),
			(isChanged ? ['b', 'c', 'd'] : ['a', 'b', 'c', 'd']).map((name) => name.repeat(50_000)),
		);
	});
}

test('v2: handler: a follower serves a local read itself, and redirects a quorum read', async () => {
	setLeader(SELF);
	await call('PUT', '/v2/keys/here', 'value=1');
	setLeader(OTHER);
	assert.equal((await call('GET', '/v2/keys/here')).status, 200);
	const quorum = await call('GET', '/v2/keys/here?quorum=true');
	assert.equal(quorum.headers.get('location'), 'http://two:2379/v2/keys/here?quorum=true');
});

for (const [title, leader] of [
	['no leader is known', NO_MEMBER],
	['the leader has not published its URL', UNPUBLISHED],
] as const) {
	test(`v2: handler: while ${title}, a write fails instead of being redirected`, async () => {
		setLeader(leader);
		const reply = await call('PUT', '/v2/keys/a', 'value=1');
		assert.equal(reply.status, 500);
		assert.deepEqual(await reply.json(), { errorCode: 300, message: 'Raft Internal Error', cause: 'etcdserver: no leader', index: 0 });
	});
}

test('v2: handler: a write that arrives during an election is redirected to the new leader', async (t) => {
	setLeader(NO_MEMBER);
	t.mock.method(worker, 'awaitLeader', (_bytes: number, done: (code: number) => void) => {
		setLeader(OTHER);
		setImmediate(done, CODES.ok.code);
	});
	assert.equal((await call('PUT', '/v2/keys/a', 'value=1')).headers.get('location'), 'http://two:2379/v2/keys/a');
});

test('v2: handler: a timeout is errorCode 300 with its cause', async () => {
	setLeader(SELF);
	worker.refuseWith = CODES.timeout.code;
	const replies = await Promise.all([call('PUT', '/v2/keys/a', 'value=1'), call('GET', '/v2/keys/a?quorum=true')]);
	worker.refuseWith = 0;
	for (const reply of replies) {
		assert.equal(reply.status, 500);
		assert.match(await reply.text(), /"errorCode":300,.*"cause":"etcdserver: request timed out"/);
	}
});

test('v2: handler: as in etcd, quorum=true overrides wait=true', async () => {
	setLeader(SELF);
	assert.equal((await call('GET', '/v2/keys/nothing?wait=true&quorum=true')).status, 404);
});

test('v2: handler: a value above the form limit is rejected, and one above the v3 request limit is written', async () => {
	setLeader(SELF);
	const refused = await call('PUT', '/v2/keys/big', `value=${'x'.repeat(10 * 2 ** 20)}`);
	assert.equal(refused.status, 400);
	assert.match(await refused.text(), /"errorCode":210,.*"cause":"http: POST too large"/);
	assert.equal((await call('PUT', '/v2/keys/big', `value=${'x'.repeat(10_000)}`)).status, 201);
});

test('v2: handler: an endless body is rejected without waiting for its end', async () => {
	setLeader(SELF);
	const headers = { 'content-type': 'application/x-www-form-urlencoded', 'transfer-encoding': 'chunked' };
	const endless = send(`${served.url}/v2/keys/endless`, { method: 'PUT', headers });
	const chunk = Buffer.alloc(16_384, 'v');
	const pump = (): void => {
		while (!endless.destroyed && endless.write(chunk)) {}
	};
	endless.on('drain', pump);
	pump();
	const status = await new Promise((resolve, reject) => {
		endless.on('response', (response) => resolve(response.statusCode));
		endless.on('error', reject);
	});
	endless.destroy();
	assert.equal(status, 400);
});

test("v2: handler: a name longer than the engine's key limit works like any other", async () => {
	setLeader(SELF);
	const name = 'n'.repeat(6_000);
	assert.equal((await call('PUT', `/v2/keys/long/${name}`, 'value=1')).status, 201);
	const listed = (await (await call('GET', '/v2/keys/long')).json()) as { node: { nodes: { key: string }[] } };
	assert.deepEqual(
		listed.node.nodes.map((node) => node.key),
		[`/long/${name}`],
	);
});

test('v2: handler: a malformed escape in the path gets a plain-text 400', async () => {
	const reply = await call('GET', '/v2/keys/a%zz');
	assert.equal(reply.status, 400);
	assert.equal(await reply.text(), '400 Bad Request');
});

test('v2: handler: machines are the client URLs, sorted', async () => {
	assert.equal(await (await call('GET', '/v2/machines')).text(), 'http://also-one:2379, http://one:2379, http://two:2379');
	const refused = await call('POST', '/v2/machines');
	assert.deepEqual([refused.status, refused.headers.get('allow')], [405, 'GET,HEAD']);
});

test('v2: handler: members are listed in numeric order of their IDs', async () => {
	const reply = await call('GET', '/v2/members');
	assert.equal(reply.headers.get('x-etcd-cluster-id'), 'cdf818194e3a8c32');
	const { members } = (await reply.json()) as { members: { id: string }[] };
	assert.deepEqual(members[0], { id: 'a', name: '', peerURLs: ['http://peer:3'], clientURLs: [] });
	assert.deepEqual(
		members.map((member) => member.id),
		['a', 'b', 'a1'],
	);
});

test('v2: handler: /v2/members/leader returns the leader, or 503 while there is none', async () => {
	setLeader(OTHER);
	assert.equal(((await (await call('GET', '/v2/members/leader')).json()) as { name: string }).name, 'two');
	setLeader(NO_MEMBER);
	const none = await call('GET', '/v2/members/leader');
	assert.deepEqual([none.status, await none.text()], [503, '{"message":"During election"}']);
});

test('v2: handler: unknown paths get 404, and unsupported methods 405', async () => {
	for (const [method, target, status] of [
		['PUT', '/v2/members', 405],
		['GET', '/v2/members/a', 404],
		['GET', '/v2/nothing', 404],
		['GET', '/v2/keysandmore', 404],
	] as const) {
		assert.equal((await call(method, target)).status, status, `${method} ${target}`);
	}
});
