/** While auth is enabled, callers without valid credentials cannot fill the input pool. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:http';
import { after, before, type TestContext, test } from 'node:test';
import { CODES } from '../../../src/base/error-codes.ts';
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { AuthClient } from '../../support/clients/auth-client.ts';
import { fetchMetrics, figure } from '../../support/clients/metrics-text.ts';
import { eventually } from '../../support/eventually.ts';
import { type Member, startMember } from '../../support/members/member.ts';
import { block, END_HEADERS, frame, RawCaller, TYPE, uint32 } from '../../unit/server/transport/http2/raw-connection.ts';

const PUT = '/etcdserverpb.KV/Put';
const MEGABYTE = 1_000_000;
const LARGE_PUT = pb.PutRequest.encode({ key: Buffer.from('k'), value: Buffer.alloc(MEGABYTE) }).finish();

let member: Member;
let client: AuthClient;
let token: string;

before(async () => {
	member = await startMember({ flags: { 'memory-budget': '16MiB', 'bcrypt-cost': '4' } });
	client = new AuthClient(member.clientUrl);
	token = await client.enable('secret');
	const v2 = (method, path, body) =>
		fetch(`${member.clientUrl}/v2/auth/${path}`, { method, body: JSON.stringify(body), headers: { Authorization: `Basic ${btoa('root:secret')}` } });
	await v2('PUT', 'users/root', { user: 'root', password: 'secret' });
	await v2('PUT', 'enable');
	await v2('DELETE', 'roles/guest');
});

after(async () => {
	client.close();
	member.client.close();
	await member.kill();
});

async function inputPool(name: 'used_bytes' | 'waiters'): Promise<number> {
	return figure(await fetchMetrics(member.clientUrl), `quorate_memory_pool_${name}`, { pool: 'input' });
}

function announceUpload(t: TestContext, path: string): RawCaller {
	const caller = RawCaller.open(Number(new URL(member.clientUrl).port));
	t.after(() => caller.socket.destroy());
	caller.send(frame(TYPE.headers, END_HEADERS, 1, block(path)), frame(TYPE.data, 0, 1, Buffer.concat([Buffer.of(0), uint32(MEGABYTE)])));
	return caller;
}

test('auth: large requests: a gRPC put without credentials is refused before its value arrives', async (t) => {
	const first = await announceUpload(t, PUT).waitForFrame(({ streamId }) => streamId === 1);
	assert.match(first.payload.toString(), /user name is empty/);
});

test('auth: large requests: an invalid token gets the error after which clients log in again', async () => {
	const { status, message } = await client.call(PUT, LARGE_PUT, 'invalid.1');
	assert.deepEqual([status, message], [CODES.invalid_auth_token.grpc, CODES.invalid_auth_token.text]);
});

for (const [method, path, status] of [
	['POST', '/v3/kv/put', 400],
	['PUT', '/v2/keys/k', 401],
]) {
	test(`auth: large requests: the body of ${path} without credentials takes no memory, and is refused`, async (t) => {
		const upload = request(`${member.clientUrl}${path}`, { method, agent: false, headers: { 'Content-Length': MEGABYTE, Expect: '100-continue' } });
		t.after(() => upload.on('error', () => {}).destroy());
		const responded = once(upload, 'response');
		await once(upload, 'continue');
		// A linearizable read, which ends after the one that precedes the refusal.
		await client.get('k', token);
		assert.equal(await inputPool('used_bytes'), 0);
		upload.end(' '.repeat(MEGABYTE));
		const [response] = await responded;
		assert.equal(response.resume().statusCode, status);
	});
}

test('auth: large requests: logins and watches without credentials share one cap, and a user passes them', async (t) => {
	for (let i = 0; i < 5; i++) {
		announceUpload(t, '/etcdserverpb.Auth/Authenticate');
		announceUpload(t, '/etcdserverpb.Watch/Watch');
	}
	await eventually(async () => (await inputPool('waiters')) === 9, { what: 'all uploads but one to wait' });
	assert.equal((await client.call(PUT, LARGE_PUT, token)).status, 0);
	assert.equal(await inputPool('waiters'), 9);
});
