/** The audit entries of v2 requests, over real HTTP and for all routes, with a fake API worker. */

import assert from 'node:assert/strict';
import { request as send } from 'node:http';
import { afterEach, beforeEach, test } from 'node:test';
import { toSlot, toTerm } from '../../../../src/base/brand.ts';
import { CODES } from '../../../../src/base/error-codes.ts';
import { WorkerGroup } from '../../../../src/runtime/shared-limits/worker-group.ts';
import type { AuditEntry } from '../../../../src/server/auth/audit.ts';
import { createHttpHandler } from '../../../../src/server/http/router.ts';
import type { WriteRouting } from '../../../../src/server/v2/auth/authorizer.ts';
import { v2Routes } from '../../../../src/server/v2/routes.ts';
import type { MemberRecord } from '../../../../src/state/members/record.ts';
import { encodeV2AuthCommand, type V2AuthChange } from '../../../../src/state/v2/auth/changes.ts';
import { executeV2Auth } from '../../../../src/state/v2/auth/execute.ts';
import { decodeV2Response } from '../../../../src/state/v2/response-codec.ts';
import { eventually } from '../../../support/eventually.ts';
import { unlimitedPools } from '../../../support/fakes/idle-ports.ts';
import { NO_OTHER_DISKS } from '../../../support/fakes/server-ports.ts';
import { changesOver } from '../member-changes-port.ts';
import { type FakePasswords, fakeAuthorizer, V3_AUTH_DISABLED } from './fake-authorizer.ts';
import { type FakeWorker, fakeWorker, type Served, serve, v2Options } from './fake-worker.ts';

const FROM = '127.0.0.1';
const SECRETS = { value: 'the-value-of-a-key', other: 'another-value', password: 'the-password', query: 'in-the-query' };
const BASIC = (name: string, password: string): Record<string, string> => ({
	authorization: `Basic ${Buffer.from(`${name}:${password}`).toString('base64')}`,
});
const ROOT = BASIC('root', SECRETS.password);
const MEMBERS = [1, 2].map((slot): MemberRecord => {
	const urls = { peerUrls: [`http://peer:${slot}`], clientUrls: [`http://client:${slot}`] };
	return { slot: toSlot(slot), id: `a${slot}`, name: `m${slot}`, learner: false, ...urls };
});
const FORM = { 'content-type': 'application/x-www-form-urlencoded' };

let worker: FakeWorker;
let passwords: FakePasswords;
let served: Served;
let entries: AuditEntry[];

async function serveAll(writeRouting: WriteRouting = 'redirect'): Promise<void> {
	worker = fakeWorker(MEMBERS);
	({ passwords } = fakeAuthorizer(worker));
	entries = [];
	const ports = {
		worker: Object.assign(worker, { ticksOfLeader: 0, fetchPeerStats: (done: (figures: null) => void) => done(null) }),
		changes: changesOver(worker),
		pool: unlimitedPools().output,
		workers: new WorkerGroup(),
		quota: { quotaBytes: -1, apiWorkers: 1, sizes: () => ({ usedBytes: 0, v2Bytes: 0, freeBytes: null }) },
		forwarding: NO_OTHER_DISKS.forwarding,
		account: { credentials: passwords, v3Users: V3_AUTH_DISABLED, audit: { record: (entry: AuditEntry) => void entries.push(entry) } },
		later: (_milliseconds: number, work: () => void) => void setImmediate(work),
	};
	const options = {
		...v2Options(10_000),
		writeRouting,
		tickMilliseconds: 100,
		requestMilliseconds: 7_000,
		namesByCertificate: false,
		anonymousAccess: true,
	};
	served = await serve(createHttpHandler(v2Routes(ports, options)));
}

beforeEach(() => serveAll());
afterEach(() => served.close());

async function call(method: string, target: string, { body = null, headers = {} }: { body?: string | null; headers?: Record<string, string> } = {}) {
	const response = await fetch(served.url + target, { method, body, redirect: 'manual', headers: body === null ? headers : { ...FORM, ...headers } });
	await response.text();
	return response.status;
}

/** Sends a request and returns its single audit entry. */
async function entryOf(method: string, target: string, more: { body?: string | null; headers?: Record<string, string> } = {}): Promise<AuditEntry> {
	const before = entries.length;
	await call(method, target, more);
	const [entry, ...others] = entries.slice(before);
	assert.ok(entry !== undefined && others.length === 0, `${method} ${target} has ${others.length + Number(entry !== undefined)} audit entries`);
	return entry;
}

/** Enables auth with the users root and ann. Ann may read /a, and guests have no permissions. */
function enable(): void {
	const hash = `hash:${SECRETS.password}`;
	const none = { roles: null, grant: null, revoke: null };
	const all = { read: ['/*', '*'], write: ['/*', '*'] };
	const nothing = { read: null, write: null };
	const role = { permissions: nothing, grant: null, revoke: null };
	const changes: readonly V2AuthChange[] = [
		{ kind: 'put_user', user: 'root', hash, ...none },
		{ kind: 'put_role', ...role, role: 'reader', permissions: { read: ['/a'], write: [] } },
		{ kind: 'put_user', user: 'ann', hash, ...none, roles: ['reader'] },
		{ kind: 'enable' },
		{ kind: 'put_role', ...role, role: 'guest', revoke: all },
	];
	for (const change of changes) {
		const command = encodeV2AuthCommand({ by: 'root', change });
		const { status } = decodeV2Response(worker.reader.write((view) => executeV2Auth(view, command, { index: 9, term: 2 })));
		assert.ok(status < 300, `${JSON.stringify(change)}: ${status}`);
	}
}

const ALLOWED = { from: FROM, keys: [], allowed: true, refusal: '' };
const DENIED = { from: FROM, allowed: false, refusal: 'Insufficient credentials' };

test('v2: audit: with auth disabled a write is logged with its key, but without query or value', async () => {
	const line = await entryOf('PUT', `/v2/keys/a%20b/c?${SECRETS.query}=1`, { body: `value=${SECRETS.value}` });
	assert.deepEqual(line, { ...ALLOWED, user: '', what: 'PUT /v2/keys/a%20b/c', keys: [{ key: '/a b/c' }] });
});

for (const [method, target, refusal] of [
	['GET', '/v2/keys', ''],
	['GET', '/v2/keys/none', 'Key not found'],
	['GET', '/v2/keys/none?waitIndex=x', 'The given index in POST form is not a number'],
	['PATCH', '/v2/keys/a', 'Method Not Allowed'],
	['GET', '/v2//keys', 'Moved Permanently'],
	['GET', '/v2/keys/%zz', 'Bad Request'],
	['GET', '/v2/members', ''],
	['POST', '/v2/members', 'Unsupported Media Type'],
	['DELETE', '/v2/members/77', 'Not Found'],
	['GET', '/v2/machines', ''],
	['GET', '/v2/leader', ''],
	['GET', '/v2/stats/store', ''],
	['GET', '/v2/stats/self', 'Service Unavailable'],
	['GET', '/v2/auth/enable', ''],
	['GET', '/v2/auth/users/none', 'Not Found'],
	['GET', '/v2/none', 'Not Found'],
	['GET', '/mod/v2/lock/job', 'Key not found'],
	['GET', '/new?size=5', ''],
	['GET', '/new?size=x', 'Bad Request'],
] as const) {
	test(`v2: audit: ${method} ${target} is logged once, with ${refusal === '' ? 'no error' : JSON.stringify(refusal)}`, async () => {
		const { what, allowed, refusal: logged } = await entryOf(method, target);
		assert.deepEqual([what, allowed, logged], [`${method} ${target.split('?')[0]}`, true, refusal]);
	});
}

test('v2: audit: a failed comparison is logged without the values', async () => {
	await call('PUT', '/v2/keys/a', { body: `value=${SECRETS.value}` });
	const line = await entryOf('PUT', '/v2/keys/a', { body: `value=1&prevValue=${SECRETS.other}` });
	assert.deepEqual(line, { ...ALLOWED, user: '', what: 'PUT /v2/keys/a', keys: [{ key: '/a' }], refusal: 'Compare failed' });
});

test('v2: audit: a write with an unknown outcome is logged with the timeout', async () => {
	worker.refuseWith = CODES.timeout.code;
	const { allowed, refusal } = await entryOf('PUT', '/v2/keys/a', { body: 'value=1' });
	assert.deepEqual([allowed, refusal], [true, CODES.timeout.text]);
});

test('v2: audit: a binary key is logged in base64, and a long key is truncated', async () => {
	const { keys } = await entryOf('GET', '/v2/keys/%FF');
	assert.deepEqual(keys, [{ key: Buffer.from('/\xff', 'latin1').toString('base64'), encoding: 'base64' }]);
	const long = await entryOf('GET', `/v2/keys/${'x'.repeat(5_000)}`);
	assert.equal(long.keys[0]?.key, `/${'x'.repeat(1_023)}…`);
});

test('v2: audit: the user is set for a correct password, and empty for a wrong one', async () => {
	enable();
	const expected = { what: 'GET /v2/keys/a', keys: [{ key: '/a' }] };
	assert.deepEqual(await entryOf('GET', '/v2/keys/a', { headers: ROOT }), {
		...ALLOWED,
		...expected,
		user: 'root',
		claimed: 'root',
		refusal: 'Key not found',
	});
	const wrong = BASIC('root', SECRETS.other);
	assert.deepEqual(await entryOf('GET', '/v2/keys/a', { headers: wrong }), { ...DENIED, ...expected, user: '', claimed: 'root' });
});

test('v2: audit: a denied guest is logged without a name, and a denied user with one', async () => {
	enable();
	const expected = { what: 'GET /v2/keys/b', keys: [{ key: '/b' }] };
	assert.deepEqual(await entryOf('GET', '/v2/keys/b'), { ...DENIED, ...expected, user: '' });
	const ann = BASIC('ann', SECRETS.password);
	assert.deepEqual(await entryOf('GET', '/v2/keys/b', { headers: ann }), { ...DENIED, ...expected, user: 'ann', claimed: 'ann' });
});

for (const [method, target] of [
	['PUT', '/v2/auth/users/x'],
	['POST', '/v2/members'],
	['POST', '/mod/v2/lock/job'],
	['GET', '/new'],
] as const) {
	test(`v2: audit: ${method} ${target} by a guest without permission is logged as denied`, async () => {
		enable();
		assert.deepEqual(await entryOf(method, target, { body: method === 'GET' ? null : '{}' }), {
			...DENIED,
			user: '',
			what: `${method} ${target}`,
			keys: [],
		});
	});
}

test('v2: audit: a request that hits the password limits is logged as denied', async () => {
	enable();
	passwords.isBusy = true;
	const { user, allowed, refusal } = await entryOf('GET', '/v2/keys/a', { headers: ROOT });
	assert.deepEqual([user, allowed, refusal], ['', false, CODES.too_many_requests.text]);
});

for (const [routing, refusal] of [
	['redirect', 'Temporary Redirect'],
	['forward', ''],
] as const) {
	test(`v2: audit: a write on a follower is logged there once, with routing ${routing}`, async () => {
		await served.close();
		await serveAll(routing);
		worker.leaderView = { role: 'follower', term: toTerm(2), leader: toSlot(2) };
		const line = await entryOf('PUT', '/v2/keys/a', { body: 'value=1' });
		assert.deepEqual(line, { ...ALLOWED, user: '', what: 'PUT /v2/keys/a', keys: [{ key: '/a' }], refusal });
	});
}

test('v2: audit: a watch is logged when it starts', async () => {
	const aborted = new AbortController();
	await fetch(`${served.url}/v2/keys/a?wait=true`, { signal: aborted.signal });
	assert.deepEqual(entries, [{ ...ALLOWED, user: '', what: 'GET /v2/keys/a', keys: [{ key: '/a' }] }]);
	aborted.abort();
});

test('v2: audit: a client that disconnects during password verification is logged as denied', async () => {
	enable();
	const request = send(`${served.url}/v2/keys/a`, { headers: ROOT });
	const hungUp = new Promise<void>((resolve) => {
		passwords.verify = () => {
			request.destroy();
			resolve();
		};
	});
	request.on('error', () => {});
	request.end();
	await hungUp;
	const line = await eventually(() => entries[0] ?? null, { what: 'the audit entry' });
	assert.deepEqual([line.user, line.claimed, line.allowed, line.refusal], ['', 'root', false, 'the client disconnected before the response']);
});

test('v2: audit: a client that disconnects while waiting for a lock is logged as allowed', async () => {
	await call('POST', '/mod/v2/lock/job', { body: 'ttl=60&value=one' });
	entries.length = 0;
	const { applied } = worker;
	const aborted = new AbortController();
	const body = 'ttl=60&value=two';
	const waiting = fetch(`${served.url}/mod/v2/lock/job`, { method: 'POST', body, headers: FORM, signal: aborted.signal });
	await eventually(() => worker.applied > applied, { what: 'the second waiter to be queued' });
	aborted.abort();
	await assert.rejects(waiting);
	const line = await eventually(() => entries[0] ?? null, { what: 'the audit entry' });
	const refusal = 'the client disconnected before the response';
	assert.deepEqual(line, { ...ALLOWED, user: '', what: 'POST /mod/v2/lock/job', refusal });
});

test('v2: audit: a request is denied if the password changes while its login waits', async () => {
	enable();
	passwords.verify = (_attempt, done) => {
		const change = { kind: 'put_user', user: 'ann', hash: 'hash:new', roles: null, grant: null, revoke: null };
		worker.reader.write((view) => executeV2Auth(view, encodeV2AuthCommand({ by: 'root', change }), { index: 10, term: 2 }));
		done(CODES.ok.code);
	};
	assert.equal((await entryOf('GET', '/v2/keys/a', { headers: BASIC('ann', SECRETS.password) })).allowed, false);
});
