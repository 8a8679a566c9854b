/** Watch and LeaseKeepAlive streams report a refusal in etcd's form, and after the responses to earlier requests. */
// Placement: own
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import Long from 'long';
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { AuthClient, READ_WRITE } from '../../support/clients/auth-client.ts';
import { type Member, startMember } from '../../support/members/member.ts';

const DENIED = 'rpc error: code = PermissionDenied desc = etcdserver: permission denied';
const INVALID_TOKEN = 'rpc error: code = Unauthenticated desc = etcdserver: invalid auth token';

let member: Member;
let client: AuthClient;
let root: string;
let app: string;

before(async () => {
	member = await startMember({ flags: { 'bcrypt-cost': '4' } });
	client = new AuthClient(member.clientUrl);
	await client.addOwner('app', 'password', 'app/');
	root = await client.enable('password');
	app = await client.login('app', 'password');
});

after(async () => {
	client.close();
	member.client.close();
	await member.kill();
});

/** Sends all creations at once, and returns the cancel reason of each response. */
async function createWatches(token: string, keys: readonly string[]): Promise<readonly string[]> {
	const stream = client.watch(token);
	for (const key of keys) {
		stream.create({ key: Buffer.from(key) });
	}
	const responses = await Promise.all(keys.map(() => stream.next()));
	stream.cancel();
	return responses.map(({ cancel_reason }) => cancel_reason);
}

// The second token names a log entry that the member lacks, so its check is asynchronous.
for (const token of ['nobody.1', 'abcdefghijklmnop.1000000']) {
	test(`stream refusals: the invalid token ${token} fails each watch, but not the stream`, async () => {
		assert.deepEqual(await createWatches(token, ['app/1', 'app/2']), [INVALID_TOKEN, INVALID_TOKEN]);
	});
}

test('stream refusals: refused and created watches are reported in the order of the requests', async () => {
	const keys = Array.from({ length: 60 }, (_, i) => (i % 3 === 1 ? 'app/k' : 'other'));
	const expected = keys.map((key) => (key === 'other' ? DENIED : ''));
	assert.deepEqual(await createWatches(app, keys), expected);
});

test('stream refusals: a watch of the empty key needs the permission for the smallest key, which it watches', async () => {
	const perm = { permType: READ_WRITE, key: Uint8Array.of(0) };
	await client.change('RoleGrantPermission', pb.AuthRoleGrantPermissionRequest.encode({ name: 'app', perm }).finish(), root);
	assert.deepEqual(await createWatches(app, ['']), ['']);
});

test('stream refusals: a refused renewal ends the stream after the responses to the earlier renewals', async () => {
	const [own, foreign] = [Long.fromNumber(1), Long.fromNumber(2)];
	for (const ID of [own, foreign]) {
		await client.call('/etcdserverpb.Lease/LeaseGrant', pb.LeaseGrantRequest.encode({ ID, TTL: Long.fromNumber(3_600) }).finish(), root);
	}
	await client.call('/etcdserverpb.KV/Put', pb.PutRequest.encode({ key: Buffer.from('other'), lease: foreign }).finish(), root);
	// One body makes the requests arrive together.
	const body = [own, own, foreign, own].map((id) => JSON.stringify({ ID: String(id) })).join('\n');
	const response = await fetch(`${member.clientUrl}/v3/lease/keepalive`, { method: 'POST', body, headers: { authorization: app } });
	assert.deepEqual((await response.text()).match(/TTL|permission denied/g), ['TTL', 'TTL', 'permission denied']);
});
