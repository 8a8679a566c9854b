/** Passwords on a real member: setting them by hash, the login throttle on each protocol, and who may create the users of the v2 API. */
// Placement: own
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import * as bcrypt from 'bcrypt';
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { AuthClient } from '../../support/clients/auth-client.ts';
import { eventually } from '../../support/eventually.ts';
import { type Member, startMember } from '../../support/members/member.ts';

const HASH = bcrypt.hashSync('hashed', 4);
const RESOURCE_EXHAUSTED = 8;
const auditPath = join(makeTempDirectory('passwords'), 'audit.log');

let member: Member;
let client: AuthClient;
let root: string;

before(async () => {
	member = await startMember({ flags: { 'bcrypt-cost': '4', 'audit-log': auditPath } });
	client = new AuthClient(member.clientUrl);
	root = await client.enable('root');
});

after(async () => {
	client?.close();
	member?.client.close();
	await member?.kill();
});

async function send(what: string, authorization: string, body?: object): Promise<number> {
	const [method, path] = what.split(' ');
	const response = await fetch(member.clientUrl + path, { method, headers: { authorization }, body: JSON.stringify(body) });
	await response.arrayBuffer();
	return response.status;
}

function basic(name: string, password: string): string {
	return `Basic ${btoa(`${name}:${password}`)}`;
}

/** A name's own entries in the audit log. The last line may be incomplete. */
function auditedLogins(name: string): readonly { readonly allowed: boolean; readonly refusal: string }[] {
	const lines = readFileSync(auditPath, 'utf8').split('\n').slice(0, -1);
	return lines.map((line) => JSON.parse(line)).filter(({ claimed }) => claimed === name);
}

for (const [method, given, fields, password, accepts] of [
	['UserAdd', 'a hash', { hashedPassword: btoa(HASH) }, 'hashed', true],
	['UserAdd', 'both fields', { hashedPassword: btoa(HASH), password: 'text' }, 'text', true],
	['UserChangePassword', 'a hash', { hashedPassword: btoa(HASH) }, 'hashed', true],
	['UserChangePassword', 'a hash in the format of htpasswd', { hashedPassword: btoa(`$2y${HASH.slice(3)}\n`) }, 'hashed', true],
	['UserChangePassword', 'both fields', { hashedPassword: btoa(HASH), password: 'text' }, 'text', true],
	['UserChangePassword', 'a malformed hash', { hashedPassword: btoa('text') }, 'text', false],
	['UserChangePassword', 'neither field', {}, 'old', false],
] as const) {
	test(`auth: passwords: after ${method} with ${given}, ${accepts ? `only "${password}"` : 'no password'} logs in`, async () => {
		const name = `${method} ${given}`;
		if (method === 'UserChangePassword') {
			await client.addOwner(name, 'old', 'a/', root);
		}
		await client.change(method, pb[`Auth${method}Request`].encode({ name, ...fields }).finish(), root);
		const logsIn = async (each: string): Promise<boolean> => (await client.authenticate(name, each)).status === 0;
		assert.deepEqual([await logsIn(password), await logsIn('')], [accepts, false]);
	});
}

test('auth: logins: a burst of first logins on many connections succeeds', async () => {
	await client.addOwner('burst', 'right', 'a/', root);
	const logins = Array.from({ length: 100 }, () => send('POST /v3/auth/authenticate', '', { name: 'burst', password: 'right' }));
	assert.deepEqual([...new Set(await Promise.all(logins))], [200]);
});

test('auth: v2 users: while only v3 auth is enabled, clients without the root role cannot create the v2 root or enable v2 auth', async () => {
	await client.addOwner('limited', 'right', 'a/', root);
	for (const login of ['', await client.login('limited', 'right')]) {
		assert.equal(await send('PUT /v2/auth/users/root', login, { user: 'root', password: 'of-v2' }), 401);
		assert.equal(await send('PUT /v2/auth/enable', login), 401);
	}
});

async function enableV2Auth(): Promise<void> {
	await send('PUT /v2/auth/users/root', root, { user: 'root', password: 'of-v2' });
	await send('PUT /v2/auth/enable', root);
}

test("auth: v2 users: only the v3 root's token can disable v2 auth without the password of the v2 root", async () => {
	await enableV2Auth();
	await send('PUT /v2/auth/users/root', basic('root', 'of-v2'), { user: 'root', revoke: ['root'] });
	await client.addOwner('other', 'right', 'a/', root);
	assert.equal(await send('DELETE /v2/auth/enable', await client.login('other', 'right')), 401);
	assert.equal(await send('DELETE /v2/auth/enable', root), 200);
});

/** For each protocol, a function that sends a password and returns true if the attempt was throttled. */
const PROTOCOLS: Readonly<Record<string, (name: string, password: string) => Promise<boolean>>> = {
	grpc: async (name, password) => (await client.authenticate(name, password)).status === RESOURCE_EXHAUSTED,
	basic: async (name, password) => (await send('GET /debug/slow', basic(name, password))) === 429,
	v2: async (name, password) => (await send('GET /v2/keys/', basic(name, password))) === 429,
};

for (const [name, isThrottled] of Object.entries(PROTOCOLS)) {
	test(`auth: logins: ${name}: guessing after a successful login`, async (t) => {
		await client.addOwner(name, 'right', 'a/', root);
		await enableV2Auth();
		await send(`PUT /v2/auth/users/${name}`, basic('root', 'of-v2'), { user: name, password: 'right' });
		const token = await client.login(name, 'right');
		assert.equal(await isThrottled(name, 'right'), false);

		await t.test('the right password is throttled too', async () => {
			// The limit can refill between the two attempts, so the pair is repeated.
			for (let i = 0; !((await isThrottled(name, `wrong ${i}`)) && (await isThrottled(name, 'right'))); i++) {
				assert.ok(i < 100, 'the right password was never throttled');
			}
		});
		await t.test('a token keeps working', async () => {
			assert.equal((await client.put('a/k', token)).status, 0);
		});
		await t.test('the throttled attempt is logged', async () => {
			await eventually(() => member.lines.some((line) => line.includes('login was throttled') && line.includes(`${name}"`)), {
				what: 'the log line',
			});
		});
		await t.test('the throttled attempt is audited as not allowed', async () => {
			const find = () => auditedLogins(name).find(({ refusal }) => refusal.includes('too many requests'));
			await eventually(() => find() !== undefined, { what: 'the audit entry' });
			assert.equal(find()?.allowed, false);
		});
	});
}
