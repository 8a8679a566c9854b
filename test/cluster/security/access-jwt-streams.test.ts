/** A JWT that is no longer valid gains nothing from an open stream or from a lagging member. */
// Tier: extended
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { startRelayedCluster } from '../../support/access/relayed-cluster.ts';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { AuthClient } from '../../support/clients/auth-client.ts';
import { eventually } from '../../support/eventually.ts';
import { startMember } from '../../support/members/member.ts';

const KEY = { key: Buffer.from('k') };

function flagsOf(ttl: string) {
	const key = join(makeTempDirectory('jwt'), 'key');
	writeFileSync(key, 'a'.repeat(64));
	return { 'auth-token': `jwt,sign-method=HS256,priv-key=${key},ttl=${ttl}`, 'bcrypt-cost': '4', 'election-timeout': '2000' };
}

test('jwt streams: an expired token keeps its watch across a change of roles, but creates no further one', async (t) => {
	const member = await startMember({ flags: flagsOf('5s') });
	const client = new AuthClient(member.clientUrl);
	t.after(() => Promise.all([client.close(), member.kill()]));
	const token = await client.enable('password');
	const stream = client.watch(token);
	stream.create(KEY);
	assert.equal((await stream.next()).canceled, false);
	await eventually(async () => (await client.get('k', token)).status !== 0, { what: 'the token to expire' });
	await client.change('RoleAdd', pb.AuthRoleAddRequest.encode({ name: 'other' }).finish(), await client.login('root', 'password'));
	await client.put('k', await client.login('root', 'password'));
	assert.equal((await stream.next()).events.length, 1);
	stream.create(KEY);
	assert.match((await stream.next()).cancel_reason, /invalid auth token/);
});

test("jwt streams: the dashboard's tail outlasts a change of another role", async (t) => {
	const member = await startMember({ flags: flagsOf('1h') });
	const client = new AuthClient(member.clientUrl);
	t.after(() => Promise.all([client.close(), member.kill()]));
	await client.enable('password');
	const token = await client.login('root', 'password');
	const { body } = await fetch(`${member.clientUrl}/dashboard/events?tail=${encodeURIComponent(btoa('k'))}`, { headers: { authorization: token } });
	await client.change('RoleAdd', pb.AuthRoleAddRequest.encode({ name: 'other' }).finish(), token);
	await client.put('key-after', await client.login('root', 'password'));
	let text = '';
	const hasKey = () => text.includes(btoa('key-after'));
	for await (const chunk of body.pipeThrough(new TextDecoderStream())) {
		text += chunk;
		if (hasKey()) {
			break;
		}
	}
	assert.ok(hasKey(), text.slice(-500));
});

test('jwt streams: an expired token renews no lease', async (t) => {
	const member = await startMember({ flags: flagsOf('5s') });
	const client = new AuthClient(member.clientUrl);
	t.after(() => Promise.all([client.close(), member.kill()]));
	const token = await client.enable('password');
	const stream = client.keepAlive(token);
	const renewal = pb.LeaseKeepAliveRequest.encode({ ID: 7 }).finish();
	stream.sendBytes(renewal);
	await stream.next();
	await eventually(async () => (await client.get('k', token)).status !== 0, { what: 'the token to expire' });
	stream.sendBytes(renewal);
	await assert.rejects(stream.next(), /invalid auth token/);
});

test("jwt streams: root's token manages users until its own password changes", async (t) => {
	const member = await startMember({ flags: flagsOf('1h') });
	const client = new AuthClient(member.clientUrl);
	t.after(() => Promise.all([client.close(), member.kill()]));
	const token = await client.enable('password');
	await client.addOwner('ann', 'password', 'ann/', token);
	await client.change('UserChangePassword', pb.AuthUserChangePasswordRequest.encode({ name: 'root', password: 'new' }).finish(), token);
	assert.match((await client.call('/etcdserverpb.Auth/UserList', new Uint8Array(0), token)).message, /invalid auth token/);
});

test('jwt streams: a watch that is opened on a lagging member after a password change gets no event', async (t) => {
	const { cluster, members, relay } = await startRelayedCluster(flagsOf('1h'));
	const [current, , lagging] = members.map(({ clientUrl }) => new AuthClient(clientUrl));
	t.after(() => Promise.all([current.close(), lagging.close(), cluster.destroy()]));
	const token = await lagging.enable('password');
	await current.get('barrier', token);
	relay.cut();
	await current.change('UserChangePassword', pb.AuthUserChangePasswordRequest.encode({ name: 'root', password: 'new' }).finish(), token);
	const stream = lagging.watch(token);
	stream.create(KEY);
	assert.equal((await stream.next()).canceled, false);
	await current.put('k', await current.login('root', 'new'));
	relay.heal();
	await assert.rejects(stream.next());
});
