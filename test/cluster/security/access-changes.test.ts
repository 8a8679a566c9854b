/**
 * A change of users, roles or tenants is made at a follower, and then tested at the other members. Messages to that follower are delayed, so the others
 * are ahead of it if it waits for the leader's commit. Messages to the leader are delayed more, so the others are behind if it does not wait.
 */
// Tier: extended
// Placement: own
// Needs: gcc, linux
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { AuthClient } from '../../support/clients/auth-client.ts';
import { startFaultyMembers } from '../../support/members/faulty-members.ts';
import type { Member } from '../../support/members/member.ts';
import { Installations, makeLeader, type Release } from '../../support/members/releases.ts';

const TO_FOLLOWER_MS = 600;
const TO_LEADER_MS = 1_200;
/** The releases of the leader and of the follower that receives the changes. */
const CLUSTERS: readonly (readonly [Release, Release])[] =
	process.env['RELEASE'] === undefined
		? [['current', 'current']]
		: [
				[process.env['RELEASE'] as Release, 'current'],
				['current', process.env['RELEASE'] as Release],
			];

async function send({ clientUrl }: Member, method: string, path: string, body?: object): Promise<number> {
	const response = await fetch(clientUrl + path, { method, body: JSON.stringify(body), headers: { 'content-type': 'application/json' } });
	await response.arrayBuffer();
	return response.status;
}

async function mayWatch(client: AuthClient, token: string): Promise<boolean> {
	const stream = client.watch(token);
	stream.create({ key: Buffer.from('/ann/key') });
	const { canceled } = await stream.next();
	stream.cancel();
	return !canceled;
}

for (const [m1, m2] of CLUSTERS) {
	test(`cluster: access changes: the other members enforce what a follower (${m2}) of the leader (${m1}) has acknowledged`, async (t) => {
		const { wrap } = await Installations.of({ m1, m2, m3: 'current' });
		const { cluster, nodes, end } = await startFaultyMembers({ 'election-timeout': '5000', 'v2-write-routing': 'forward' }, wrap);
		t.after(end);
		const [leader, follower, third] = cluster.members;
		const clients = cluster.members.map(({ clientUrl }) => new AuthClient(clientUrl));
		t.after(() => clients.map((client) => client.close()));
		const [atLeader, atFollower, atThird] = clients;
		const sendToOthers = (method: string, path: string, body?: object) => Promise.all([leader, third].map((each) => send(each, method, path, body)));
		await makeLeader(cluster, leader);
		await atLeader.addOwner('ann', 'secret', '/ann/');
		await leader.client.put('/tenant/first', '');
		assert.equal(await send(leader, 'POST', '/v3/tenants/set', { tenant: { name: 't', prefix: btoa('/tenant/') } }), 200);
		assert.equal(await send(leader, 'PUT', '/v2/auth/users/root', { user: 'root', password: 'secret' }), 201);
		nodes[0].relay.delayMilliseconds = TO_LEADER_MS;
		nodes[1].relay.delayMilliseconds = TO_FOLLOWER_MS;

		await t.test("a tenant's limit", async () => {
			assert.equal(await send(follower, 'POST', '/v3/tenants/set', { tenant: { name: 't', prefix: btoa('/tenant/'), max_keys: 1 } }), 200);
			assert.deepEqual(await sendToOthers('POST', '/v3/kv/put', { key: btoa('/tenant/second') }), [429, 429]);
		});

		await t.test('v2 authentication', async () => {
			assert.equal(await send(follower, 'PUT', '/v2/auth/enable'), 200);
			assert.deepEqual(await sendToOthers('GET', '/v2/auth/users'), [401, 401]);
		});

		// While only v2 auth is enabled, an anonymous client cannot enable v3 auth.
		await fetch(`${leader.clientUrl}/v2/auth/enable`, { method: 'DELETE', headers: { authorization: `Basic ${btoa('root:secret')}` } });
		const root = await atLeader.enable('secret');
		const ann = await atThird.login('ann', 'secret');
		const watchOthers = () => Promise.all([atLeader, atThird].map((client) => mayWatch(client, ann)));

		await t.test('a revoked role', async () => {
			await atFollower.change('UserRevokeRole', pb.AuthUserRevokeRoleRequest.encode({ name: 'ann', role: 'ann' }).finish(), root);
			assert.deepEqual(await watchOthers(), [false, false]);
		});

		await t.test('a granted role', async () => {
			await atFollower.change('UserGrantRole', pb.AuthUserGrantRoleRequest.encode({ user: 'ann', role: 'ann' }).finish(), root);
			assert.deepEqual(await watchOthers(), [true, true]);
		});
	});
}
