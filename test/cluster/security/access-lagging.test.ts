/** A member that lags behind a change of permissions neither leaks what it applies later, nor refuses what the change has allowed. */
// Tier: extended
// Placement: own
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { startRelayedCluster } from '../../support/access/relayed-cluster.ts';
import { AuthClient } from '../../support/clients/auth-client.ts';
import { eventually } from '../../support/eventually.ts';
import { lastEntryOf, untilLogCompacted } from '../../support/members/log-start.ts';

let world: Awaited<ReturnType<typeof startRelayedCluster>>;
let current: AuthClient;
let lagging: AuthClient;
let root: string;

before(async () => {
	world = await startRelayedCluster({ 'bcrypt-cost': '4', 'election-timeout': '2000', 'snapshot-count': '10', 'snapshot-catchup-entries': '10' });
	current = new AuthClient(world.members[0].clientUrl);
	lagging = new AuthClient(world.members[2].clientUrl);
	root = await current.enable('password');
});

after(async () => {
	current.close();
	lagging.close();
	await world.cluster.destroy();
});

async function addOwner(name: string): Promise<string> {
	await current.addOwner(name, 'password', `${name}/`, root);
	await lagging.get('barrier', root);
	return lagging.login(name, 'password');
}

/** Opens a watch on the lagging member, and lets that member catch up with a put. Returns what the watch delivers after its creation. */
async function watchAcrossCatchUp(name: string, token: string, beforeCatchUp = async () => {}): Promise<string> {
	const body = JSON.stringify({ create_request: { key: btoa(`${name}/k`) } });
	const response = await fetch(`${world.members[2].clientUrl}/v3/watch`, { method: 'POST', body, headers: { authorization: token } });
	const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
	assert.match((await reader.read()).value, /"created":true}/);
	await current.put(`${name}/k`, root);
	await beforeCatchUp();
	world.relay.heal();
	const { value } = await reader.read();
	await reader.cancel();
	return value;
}

function revoke(name: string): Promise<void> {
	return current.change('UserRevokeRole', pb.AuthUserRevokeRoleRequest.encode({ name, role: name }).finish(), root);
}

/** Sends a get that the lagging member admits before it applies `change`, and executes afterward. Returns the error message. */
async function getAcross(name: string, change: () => Promise<void>): Promise<string> {
	const token = await addOwner(name);
	world.relay.cut();
	await change();
	const get = lagging.get(`${name}/k`, token);
	// This call follows the get on the same connection, and needs no other member.
	await lagging.call('/grpc.health.v1.Health/Check', new Uint8Array(0));
	world.relay.heal();
	return (await get).message;
}

test('lagging member: a waiting read survives an unrelated change', async () => {
	const addRole = () => current.change('RoleAdd', pb.AuthRoleAddRequest.encode({ name: 'unrelated' }).finish(), root);
	assert.equal(await getAcross('reader', addRole), '');
});

test('lagging member: a waiting read fails after a change of its password', async () => {
	const request = pb.AuthUserChangePasswordRequest.encode({ name: 'changed', password: 'new' }).finish();
	assert.match(await getAcross('changed', () => current.change('UserChangePassword', request, root)), /revision of auth store is old/);
});

test('lagging member: a waiting read fails after the revocation of its permission', async () => {
	assert.match(await getAcross('denied', () => revoke('denied')), /permission denied/);
});

test('lagging member: a read after an acknowledged grant succeeds', async () => {
	const token = await addOwner('granted');
	world.relay.delayMilliseconds = 300;
	await current.change('UserGrantRole', pb.AuthUserGrantRoleRequest.encode({ user: 'granted', role: 'root' }).finish(), root);
	const { message } = await lagging.get('anywhere', token);
	assert.equal(message, '');
});

test('lagging member: a watch that is opened after an acknowledged revocation gets no later event', async () => {
	const token = await addOwner('revoked');
	world.relay.cut();
	await revoke('revoked');
	assert.match(await watchAcrossCatchUp('revoked', token), /permission denied/);
});

test('lagging member: a watch survives the revocation of another user', async () => {
	await addOwner('other');
	const token = await addOwner('bystander');
	world.relay.cut();
	await revoke('other');
	assert.match(await watchAcrossCatchUp('bystander', token), /"events"/);
});

test('lagging member: a revocation that arrives in a snapshot also ends the watch', async () => {
	const token = await addOwner('installed');
	const [first, second, third] = world.members;
	world.relay.cut();
	const compactLogs = async (): Promise<void> => {
		for (const member of [first, second]) {
			await untilLogCompacted(member, await lastEntryOf(member), () => current.put('filler', root));
		}
	};
	// A new leader sends no entries to a member that has not responded, so none wait in the relay.
	await Promise.all([first.restart(), second.restart()]);
	root = await eventually(() => current.login('root', 'password'), { what: 'a login after the restarts' });
	await revoke('installed');
	assert.match(await watchAcrossCatchUp('installed', token, compactLogs), /permission denied/);
	await third.waitForLog('installing a snapshot');
});
