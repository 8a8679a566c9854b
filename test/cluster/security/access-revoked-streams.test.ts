/** An open stream delivers no write that follows the loss of its permission, and other changes of users and roles do not disturb it. */
// Placement: own
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, before, test } from 'node:test';
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { AuthClient, prefixEnd, prefixPermission } from '../../support/clients/auth-client.ts';
import type { WatchStreamClient } from '../../support/clients/watch-stream.ts';
import { type Member, startMember } from '../../support/members/member.ts';
import { type ProxyProcess, startProxy } from '../../support/members/proxies.ts';

const DENIED = 'rpc error: code = PermissionDenied desc = etcdserver: permission denied';
const UNAVAILABLE = /ended with 14/;

let member: Member;
let proxy: ProxyProcess;
let root: string | null = null;
const clients: Record<string, AuthClient> = {};
/** Opened before auth was enabled. */
const early: Record<string, WatchStreamClient> = {};
let earlyV2: Response;

before(async () => {
	member = await startMember({ flags: { 'bcrypt-cost': '4' } });
	proxy = await startProxy({ endpoints: [member.clientUrl] });
	for (const [route, { clientUrl }] of Object.entries({ member, proxy })) {
		clients[route] = new AuthClient(clientUrl);
		early[route] = await watch(route, '', `${route}-early/`);
	}
	earlyV2 = await fetch(`${member.clientUrl}/v2/keys/early?wait=true`);
	root = await clients.member.enable('password');
});

after(async () => {
	for (const client of [member.client, ...Object.values(clients)]) {
		client.close();
	}
	await Promise.all([member.kill(), proxy.kill()]);
});

async function watch(route: string, token: string, ...prefixes: readonly string[]): Promise<WatchStreamClient> {
	const stream = clients[route].watch(token);
	for (const prefix of prefixes) {
		stream.create({ key: Buffer.from(prefix), range_end: prefixEnd(prefix) });
		assert.equal((await stream.next()).canceled, false);
		// The proxy confirms a watch before the cluster does. An event shows that the watch is established.
		await put(`${prefix}before`);
		await stream.next();
	}
	return stream;
}

/** Returns the keys of the next response, or its cancel reason. */
async function next(stream: WatchStreamClient): Promise<string> {
	const { events, cancel_reason } = await stream.next();
	return cancel_reason || events.map(({ kv }) => Buffer.from(kv?.key ?? '').toString()).join();
}

function change(method: string, fields: object): Promise<void> {
	return clients.member.change(method, pb[`Auth${method}Request`].encode(fields).finish(), root);
}

async function addUser(name: string, prefix = `${name}/`): Promise<string> {
	await clients.member.addOwner(name, 'password', prefix, root);
	return clients.member.login(name, 'password');
}

async function put(key: string): Promise<void> {
	assert.equal((await clients.member.put(key, root)).status, 0);
}

async function putV2(key: string, authorization = root): Promise<void> {
	assert.ok((await fetch(`${member.clientUrl}/v2/keys/${key}?value=secret`, { method: 'PUT', headers: { authorization } })).ok);
}

for (const route of ['member', 'proxy']) {
	test(`revoked streams: ${route}: a watch from before auth was enabled must reconnect`, async () => {
		await put(`${route}-early/secret`);
		await assert.rejects(next(early[route]), UNAVAILABLE);
	});

	for (const [method, fields] of Object.entries({ UserDelete: {}, UserChangePassword: { password: 'new' } })) {
		test(`revoked streams: ${route}: ${method} ends the user's watch`, async () => {
			const name = route + method;
			const stream = await watch(route, await addUser(name), `${name}/`);
			await change(method, { name, ...fields });
			await put(`${name}/secret`);
			await assert.rejects(next(stream), UNAVAILABLE);
		});
	}

	test(`revoked streams: ${route}: a watch loses its permission, and its neighbor on the stream continues`, async () => {
		const name = `${route}-neighbor`;
		const token = await addUser(name);
		const lost = prefixPermission(`${route}-lost/`);
		await change('RoleGrantPermission', { name, perm: lost });
		const stream = await watch(route, token, `${route}-lost/`, `${name}/`);
		await change('RoleRevokePermission', { role: name, key: lost.key, range_end: lost.range_end });
		await put(`${route}-lost/secret`);
		await put(`${name}/k`);
		assert.deepEqual([await next(stream), await next(stream)], [DENIED, `${name}/k`]);
	});

	test(`revoked streams: ${route}: of two users that watch the same keys, only the revoked one loses its watch`, async () => {
		const prefix = `${route}-shared/`;
		const kept = await watch(route, await addUser(`${route}-kept`, prefix), prefix);
		const revoked = await watch(route, await addUser(`${route}-revoked`, prefix), prefix);
		await next(kept);
		await change('UserRevokeRole', { name: `${route}-revoked`, role: `${route}-revoked` });
		await put(`${prefix}secret`);
		assert.deepEqual([await next(kept), await next(revoked)], [`${prefix}secret`, DENIED]);
	});

	test(`revoked streams: ${route}: a watch continues when its user gains a role`, async () => {
		const name = `${route}-promoted`;
		const stream = await watch(route, await addUser(name), `${name}/`);
		await change('UserGrantRole', { user: name, role: 'root' });
		await put(`${name}/k`);
		assert.equal(await next(stream), `${name}/k`);
	});
}

test('revoked streams: proxy: of the watches within a lost range, only those without a permission of their own are canceled', async () => {
	const token = await addUser('nested', 'nested/kept');
	const lost = prefixPermission('nested/');
	await change('RoleGrantPermission', { name: 'nested', perm: lost });
	const stream = await watch('proxy', token, 'nested/');
	for (const key of ['nested/secret', 'nested/kept']) {
		stream.create({ key: Buffer.from(key) });
		await stream.next();
	}
	await change('RoleRevokePermission', { role: 'nested', key: lost.key, range_end: lost.range_end });
	await put('nested/secret');
	assert.deepEqual([await next(stream), await next(stream)], [DENIED, DENIED]);
	await put('nested/kept');
	assert.equal(await next(stream), 'nested/kept');
});

test('revoked streams: an idle watch is canceled too', async () => {
	const stream = await watch('member', await addUser('idle'), 'idle/');
	await change('RoleDelete', { role: 'idle' });
	assert.equal(await Promise.race([next(stream), once(AbortSignal.timeout(20_000), 'abort')]), DENIED);
});

test('revoked streams: Observe ends', async () => {
	const headers = { authorization: await addUser('observer') };
	await put('observer/first');
	const response = await fetch(`${member.clientUrl}/v3/election/observe`, {
		method: 'POST',
		headers,
		body: JSON.stringify({ name: btoa('observer') }),
	});
	const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
	await reader.read();
	await change('RoleDelete', { role: 'observer' });
	await put('observer/first');
	assert.match((await reader.read()).value, /users or roles have changed/);
});

test('revoked streams: a v2 long poll from before auth was enabled ends without an event', async () => {
	await putV2('early');
	assert.equal(await earlyV2.text(), '');
});

test('revoked streams: a v2 stream of a v3 user ends with its root role', async () => {
	const authorization = await addUser('admin');
	await change('UserGrantRole', { user: 'admin', role: 'root' });
	await putV2('admin');
	const response = await fetch(`${member.clientUrl}/v2/keys/admin?wait=true&stream=true&waitIndex=1`, { headers: { authorization } });
	const reader = response.body.getReader();
	assert.equal((await reader.read()).done, false);
	await change('UserRevokeRole', { name: 'admin', role: 'root' });
	await putV2('admin');
	assert.equal((await reader.read()).done, true);
});

/** This test enables v2 auth for the rest of the file. */
test("revoked streams: a v2 long poll ends with its user's password, and that of another user continues", async () => {
	const manage = async (path: string, body?: object): Promise<void> =>
		assert.ok(
			(await fetch(`${member.clientUrl}/v2/auth/${path}`, { method: 'PUT', headers: { authorization: root }, body: JSON.stringify(body) })).ok,
		);
	const basic = (user: string): string => `Basic ${btoa(`${user}:old`)}`;
	await manage('users/root', { user: 'root', password: 'old' });
	await manage('users/web', { user: 'web', password: 'old', roles: ['root'] });
	await manage('enable');
	const polls = await Promise.all(
		['web', 'root'].map((user) => fetch(`${member.clientUrl}/v2/keys/web?wait=true`, { headers: { authorization: basic(user) } })),
	);
	await manage('users/web', { user: 'web', password: 'new' });
	await putV2('web', basic('root'));
	assert.deepEqual(await Promise.all(polls.map(async (poll) => (await poll.text()).includes('secret'))), [false, true]);
});
