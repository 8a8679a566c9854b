/** Every request is authenticated and authorized before it is charged or executed, and no method escapes the limits of a tenant. */
// Placement: own
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:http2';
import { join } from 'node:path';
import { after, before, type TestContext, test } from 'node:test';
import { ELECTION_OBSERVERS_MAX } from '../../../src/base/limits.ts';
import { etcdserverpb as pb, v3electionpb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { AuthClient } from '../../support/clients/auth-client.ts';
import { frame } from '../../support/clients/grpc-client.ts';
import { eventually } from '../../support/eventually.ts';
import { type Member, startMember } from '../../support/members/member.ts';

const SNAPSHOT = '/etcdserverpb.Maintenance/Snapshot';
const OBSERVE = '/v3electionpb.Election/Observe';
const auditPath = join(makeTempDirectory('audit'), 'audit.log');
let member: Member;
let client: AuthClient;
let root: string;
let owner: string;
let stranger: string;

before(async () => {
	member = await startMember({ flags: { 'bcrypt-cost': '4', 'audit-log': auditPath, 'dashboard-writes': 'true' } });
	client = new AuthClient(member.clientUrl);
	await client.addOwner('owner', 'password', 'app/');
	await client.addOwner('stranger', 'password', 'other/');
	root = await client.enable('password');
	owner = await client.login('owner', 'password');
	stranger = await client.login('stranger', 'password');
});

after(async () => {
	client.close();
	await member.kill();
});

async function post(path: string, body: object, token: string | null = root) {
	const headers = token === null ? {} : { authorization: token };
	return (await fetch(member.clientUrl + path, { method: 'POST', body: JSON.stringify(body), headers })).json();
}

async function setTenant(name: string, limits: object): Promise<void> {
	assert.deepEqual(await post('/v3/tenants/set', { tenant: { name, prefix: btoa(`app/${name}/`), ...limits } }), {});
}

async function usageOf(name: string) {
	return (await post('/v3/tenants/list', {})).tenants.find(({ tenant }) => tenant.name === name);
}

const put = (key: string, bytes: number) => ({ key: btoa(key), value: btoa('v'.repeat(bytes)) });

/** Creates a tenant that has 5,000 of its 20,000 bytes left. */
async function fillTenant(name: string): Promise<void> {
	await setTenant(name, { max_bytes: 20_000 });
	await post('/v3/kv/put', put(`app/${name}/big`, 15_000));
	await eventually(async () => Number((await usageOf(name)).bytes) > 15_000, { what: 'the usage of the tenant' });
}

/** Opens streams without sending a request. A call that follows on the same connection shows that the member has seen them. */
async function openStreams(t: TestContext, path: string, token: string | null, count = 1) {
	const session = connect(member.clientUrl, { maxSessionMemory: 100 });
	t.after(() => session.destroy());
	const open = (to: string) =>
		session.request({ ':method': 'POST', ':path': to, 'content-type': 'application/grpc', ...(token === null ? {} : { token }) });
	const streams = Array.from({ length: count }, () => requesterOf(open(path)));
	await once(open('/grpc.health.v1.Health/Check').end(frame(new Uint8Array(0))), 'response');
	return streams;
}

/** Returns a function that sends the stream's request, and resolves to "served" or the error text. The error may also precede the request. */
function requesterOf(stream): (request: Uint8Array) => Promise<string> {
	const outcome = new Promise<string>((resolve) => {
		const onHeaders = (headers): void => headers['grpc-message'] && resolve(decodeURIComponent(headers['grpc-message']));
		stream.on('response', onHeaders).on('trailers', onHeaders);
		stream.on('data', () => resolve('served')).on('error', (error) => resolve(error.message));
	});
	return (request) => {
		stream.end(frame(request));
		return outcome;
	};
}

async function addAdministrator(name: string): Promise<string> {
	await post('/v3/auth/user/add', { name, password: 'password' });
	await post('/v3/auth/user/grant', { user: name, role: 'root' });
	return client.login(name, 'password');
}

test('access order: refused requests are not charged to a tenant', async () => {
	await setTenant('rate', { max_requests: 10 });
	await Promise.all([null, stranger].flatMap((token) => [client.get('app/rate/k', token), client.put('app/rate/k', token)]));
	await client.put('app/rate/k', owner);
	assert.equal((await usageOf('rate')).requests, '1');
});

test('access order: the refusal at a full tenant does not depend on whether the key exists', async () => {
	await fillTenant('oracle');
	const refusalsOf = (token) =>
		Promise.all(['big', 'absent'].map(async (key) => (await post('/v3/kv/put', put(`app/oracle/${key}`, 10_000), token)).message));
	assert.deepEqual(await refusalsOf(null), ['etcdserver: user name is empty', 'etcdserver: user name is empty']);
	assert.deepEqual(await refusalsOf(stranger), ['etcdserver: permission denied', 'etcdserver: permission denied']);
});

test('access order: refused writes do not reach the Raft log', async () => {
	const { raftIndex } = await post('/v3/maintenance/status', {});
	for (const token of [null, stranger]) {
		await client.put('app/k', token);
		await post('/v3/kv/deleterange', { key: btoa('app/k') }, token);
		await post('/v3/lock/lock', { name: btoa('app/lock') }, token);
		await post('/v3/maintenance/alarm', { action: 'ACTIVATE', alarm: 'NOSPACE' }, token);
	}
	assert.equal((await post('/v3/maintenance/status', {})).raftIndex, raftIndex);
});

test('access order: idle anonymous streams do not use up the observers', async (t) => {
	await post('/v3/kv/put', put('election/1', 1));
	await openStreams(t, OBSERVE, null, ELECTION_OBSERVERS_MAX);
	const [send] = await openStreams(t, OBSERVE, root);
	assert.equal(await send(v3electionpb.LeaderRequest.encode({ name: Buffer.from('election') }).finish()), 'served');
});

for (const [change, body, expected] of [
	['delete', {}, 'etcdserver: invalid auth token'],
	['changepw', { password: 'another' }, 'etcdserver: invalid auth token'],
	['revoke', { role: 'root' }, 'etcdserver: permission denied'],
]) {
	test(`access order: a snapshot request is refused after user/${change}, although its stream was opened before`, async (t) => {
		const [send] = await openStreams(t, SNAPSHOT, await addAdministrator(change));
		await post(`/v3/auth/user/${change}`, { name: change, ...body });
		assert.equal(await send(new Uint8Array(0)), expected);
	});
}

test('access order: a successful snapshot is audited', async (t) => {
	const [send] = await openStreams(t, SNAPSHOT, root);
	assert.equal(await send(new Uint8Array(0)), 'served');
	const entries = () =>
		readFileSync(auditPath, 'utf8')
			.trim()
			.split('\n')
			.map((line) => JSON.parse(line));
	const find = () => entries().find(({ what, user }) => what === SNAPSHOT && user === 'root') ?? null;
	assert.equal((await eventually(find, { what: 'the audit entry', withinMs: 20_000 })).allowed, true);
});

test("access order: the dashboard's event stream ends when its user is deleted", async () => {
	const headers = { authorization: await addAdministrator('viewer') };
	const response = await fetch(`${member.clientUrl}/dashboard/events`, { headers, signal: AbortSignal.timeout(20_000) });
	assert.equal(response.status, 200);
	await post('/v3/auth/user/delete', { name: 'viewer' });
	await assert.doesNotReject(response.text());
});

const more = { request_put: put('app/full/more', 10_000) };
for (const [name, path, body] of [
	['an overwrite in the unused branch', '/v3/kv/txn', { success: [more], failure: [{ request_put: put('app/full/big', 15_000) }] }],
	['a larger put to another prefix in the unused branch', '/v3/kv/txn', { success: [more], failure: [{ request_put: put('app/free', 15_000) }] }],
	['a put that keeps its value', '/v3/kv/txn', { success: [more, { request_put: { key: btoa('app/full/big'), ignore_value: true } }] }],
	['a write from the dashboard', '/dashboard/write', { ...more.request_put, modRevision: 0 }],
]) {
	test(`tenants: ${name} does not escape the byte limit`, async () => {
		await post('/v3/kv/deleterange', { key: more.request_put.key });
		await fillTenant('full');
		assert.match(JSON.stringify(await post(path, body, owner)), /tenant full has reached its limit of 20000 bytes/);
	});
}

const read = { request_range: { key: Buffer.from('app/reads/k') } };
const all = { key: Buffer.from('app/reads/'), range_end: Buffer.from('app/reads0') };
const elsewhere = { key: Buffer.from('app/free') };
for (const [name, method, request, charge] of [
	['RangeStream', 'RangeStream', pb.RangeRequest.encode(read.request_range), 1],
	['a nested transaction', 'Txn', pb.TxnRequest.encode({ success: [{ request_txn: { success: [read, read] } }] }), 1],
	['a read after one of another prefix', 'Txn', pb.TxnRequest.encode({ success: [{ request_range: elsewhere }, read] }), 1],
	['a read beside an unrelated deletion', 'Txn', pb.TxnRequest.encode({ success: [read], failure: [{ request_delete_range: elsewhere }] }), 1],
	[
		'a list beside its unused deletion',
		'Txn',
		pb.TxnRequest.encode({ success: [{ request_range: all }], failure: [{ request_delete_range: all }] }),
		1,
	],
	['a compare-and-delete', 'Txn', pb.TxnRequest.encode({ success: [{ request_delete_range: read.request_range }], failure: [read] }), 0],
]) {
	test(`tenants: ${name} counts ${charge} against the request rate`, async () => {
		await setTenant('reads', { max_requests: 10 });
		const requests = async () => Number((await usageOf('reads')).requests ?? 0);
		const earlier = await requests();
		assert.equal((await client.call(`/etcdserverpb.KV/${method}`, request.finish(), owner)).message, '');
		assert.equal((await requests()) - earlier, charge);
	});
}
