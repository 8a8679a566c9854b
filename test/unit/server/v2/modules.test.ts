/** The lock and leader modules over real HTTP with a fake API worker: their methods, the wait queue, and how entries leave it. */

import assert from 'node:assert/strict';
import { afterEach, beforeEach, test } from 'node:test';
import { toSlot, toTerm } from '../../../../src/base/brand.ts';
import { COMMAND_KIND } from '../../../../src/protocol/command.ts';
import { modulesRoute } from '../../../../src/server/v2/modules/modules-route.ts';
import { putMember } from '../../../../src/state/members/storage.ts';
import { encodeV2Sync } from '../../../../src/state/v2/expiry.ts';
import { childrenOf, walk } from '../../../../src/state/v2/nodes.ts';
import { splitPath } from '../../../../src/state/v2/path.ts';
import { eventually } from '../../../support/eventually.ts';
import { fakeAuthorizer } from './fake-authorizer.ts';
import { type FakeWorker, fakeWorker, type Served, serve } from './fake-worker.ts';

let worker: FakeWorker;
let served: Served;

beforeEach(async () => {
	worker = fakeWorker();
	served = await serve(modulesRoute(worker, fakeAuthorizer(worker).authorizer, 'redirect').handle);
});
afterEach(() => served.close());

interface Reply {
	readonly status: number;
	readonly text: string;
	readonly index: number;
}

async function call(method: string, target: string, form: string | null = null, signal: AbortSignal | null = null): Promise<Reply> {
	const body = form === null ? {} : { body: form, headers: { 'content-type': 'application/x-www-form-urlencoded' } };
	const response = await fetch(`${served.url}/mod${target}`, { method, redirect: 'manual', signal, ...body });
	return { status: response.status, text: await response.text(), index: Number(response.headers.get('x-etcd-index')) };
}

/** Returns the number of entries in a lock's queue. */
function queueLength(name: string): number {
	return worker.reader.read((view) => {
		const found = walk(view, splitPath(Buffer.from(`/_etcd/mod/lock/${name}`)), 0);
		return found.ok ? [...childrenOf(view, found.node)].length : 0;
	});
}

function untilQueueLength(name: string, count: number): Promise<unknown> {
	return eventually(() => queueLength(name) === count, { what: `${count} entries in the queue of ${name}`, everyMs: 2 });
}

/** Expires the keys that are due at `cutoff`. */
function expireAt(cutoff: number): void {
	worker.propose(COMMAND_KIND.v2_sync, encodeV2Sync(cutoff), () => {});
	worker.v2Watches.settled(worker.applied);
	worker.v2Watches.flush();
}

test('v2: modules: a free lock is acquired immediately and returns its index, and the next caller waits for its release', async () => {
	const first = await call('POST', '/v2/lock/job', 'ttl=60&value=one');
	assert.deepEqual([first.status, first.text], [200, '4']);
	const waiting = call('POST', '/lock/job', 'ttl=60&value=two');
	await untilQueueLength('job', 2);
	assert.equal((await call('GET', '/v2/lock/job')).text, 'one');
	assert.equal((await call('DELETE', '/v2/lock/job?index=4')).status, 200);
	const second = await waiting;
	assert.ok(Number(second.text) > Number(first.text) && second.index > first.index, 'the fencing index increases');
	assert.equal((await call('GET', '/v2/lock/job?field=index')).text, second.text);
	assert.equal((await call('DELETE', '/v2/lock/job?value=two')).status, 200);
	assert.deepEqual(await call('GET', '/v2/lock/job').then(({ status, text }) => [status, text]), [200, '']);
});

test('v2: modules: waiters get the lock in arrival order', async () => {
	await call('POST', '/lock/job', 'ttl=60&value=a');
	const order: string[] = [];
	const calls: Promise<unknown>[] = [];
	for (const value of ['b', 'c']) {
		calls.push(call('POST', '/lock/job', `ttl=60&value=${value}`).then(() => order.push(value)));
		await untilQueueLength('job', 1 + calls.length);
	}
	await call('DELETE', '/lock/job?value=a');
	await calls[0];
	assert.deepEqual(order, ['b']);
	await call('DELETE', '/lock/job?value=b');
	await Promise.all(calls);
	assert.deepEqual(order, ['b', 'c']);
});

test('v2: modules: a client that disconnects leaves the queue', async () => {
	await call('POST', '/lock/job', 'ttl=60&value=a');
	const controller = new AbortController();
	const waiting = call('POST', '/lock/job', 'ttl=60&value=b', controller.signal);
	await untilQueueLength('job', 2);
	controller.abort();
	await assert.rejects(waiting);
	await untilQueueLength('job', 1);
	await eventually(() => worker.v2Watches.size === 0, { what: 'its watcher to close', everyMs: 2 });
});

test('v2: modules: timeout=0 tries once, a positive timeout waits, and both then leave the queue', async () => {
	await call('POST', '/lock/job', 'ttl=60&value=a');
	for (const timeout of ['0', '1']) {
		const response = await call('POST', '/lock/job', `ttl=60&value=b&timeout=${timeout}`);
		assert.deepEqual([response.status, response.text], [500, 'failed to acquire lock\n']);
		await untilQueueLength('job', 1);
	}
	assert.equal((await call('POST', '/lock/job', 'ttl=60&value=a&timeout=0')).text, '4', 'the holder acquires it again');
});

test("v2: modules: when the holder's TTL expires, the next waiter gets the lock", async () => {
	await call('POST', '/lock/job', 'ttl=1&value=a');
	const waiting = call('POST', '/lock/job', 'ttl=60&value=b');
	await untilQueueLength('job', 2);
	expireAt(Date.now() + 2_000);
	assert.equal((await waiting).status, 200);
	assert.equal((await call('GET', '/lock/job')).text, 'b');
});

test('v2: modules: a waiter keeps its entry beyond its TTL', async () => {
	await call('POST', '/lock/job', 'ttl=60&value=a');
	const began = Date.now();
	const waiting = call('POST', '/lock/job', 'ttl=1&value=b');
	await eventually(() => Date.now() > began + 2_500, { what: '2.5 times its TTL', everyMs: 100 });
	expireAt(Date.now());
	assert.equal(queueLength('job'), 2);
	await call('DELETE', '/lock/job?value=a');
	assert.equal((await waiting).status, 200);
});

test('v2: modules: TTLs and timeouts above the timer limit do not fire immediately', async () => {
	const overflows: string[] = [];
	const note = ({ name }: Error): unknown => name === 'TimeoutOverflowWarning' && overflows.push(name);
	process.on('warning', note);
	await call('POST', '/lock/job', 'ttl=60&value=a');
	const waiting = call('POST', '/lock/job', 'ttl=5000000&value=b&timeout=3000000');
	await untilQueueLength('job', 2);
	await call('DELETE', '/lock/job?value=a');
	assert.equal((await waiting).status, 200);
	process.off('warning', note);
	assert.deepEqual(overflows, []);
});

test('v2: modules: a waiter whose entry was deleted does not get the lock', async () => {
	await call('POST', '/lock/job', 'ttl=60&value=a');
	const waiting = call('POST', '/lock/job', 'ttl=60&value=b');
	await untilQueueLength('job', 2);
	await call('DELETE', '/lock/job?value=b');
	await call('DELETE', '/lock/job?value=a');
	assert.deepEqual(await waiting.then(({ status, text }) => [status, text]), [500, 'failed to acquire lock\n']);
});

test('v2: modules: a renewal by index or value resets the TTL, and one of a missing entry is errorCode 100', async () => {
	const { text: index } = await call('POST', '/lock/job', 'ttl=1&value=a');
	assert.equal((await call('PUT', '/lock/job', `ttl=60&index=${index}`)).status, 200);
	expireAt(Date.now() + 30_000);
	assert.equal((await call('GET', '/lock/job')).text, 'a');
	assert.equal((await call('PUT', '/lock/job', 'ttl=1&value=a')).status, 200);
	expireAt(Date.now() + 30_000);
	assert.equal((await call('GET', '/lock/job')).text, '');
	for (const form of ['ttl=1&value=a', `ttl=1&index=${index}`]) {
		assert.match((await call('PUT', '/lock/job', form)).text, /"errorCode":100/);
	}
});

for (const [method, target, form, code] of [
	['POST', '/lock/x', 'value=a', 202],
	['POST', '/lock/x', 'ttl=x', 202],
	['POST', '/lock/x', 'ttl=5&timeout=x', 205],
	['PUT', '/lock/x', 'index=1', 202],
	['PUT', '/lock/x', 'ttl=5', 207],
	['DELETE', '/lock/x', null, 207],
	['DELETE', '/lock/x?index=1&value=a', null, 208],
	['DELETE', '/lock/x?value=a', null, 100],
	['GET', '/lock/x', null, 100],
	['GET', '/lock/x?field=other', null, 209],
	['PUT', '/leader/x', 'ttl=5', 206],
	['PUT', '/leader/x', 'name=a', 202],
	['DELETE', '/leader/x', null, 206],
] as const) {
	test(`v2: modules: ${method} ${target} ${form ?? ''} is errorCode ${code}`, async () => {
		assert.match((await call(method, target, form)).text, new RegExp(`"errorCode":${code},`));
		assert.equal(queueLength('x'), 0);
	});
}

test('v2: modules: a leader can renew under its name, and the next candidate takes over when it resigns', async () => {
	const first = await call('PUT', '/v2/leader/db', 'name=one&ttl=60');
	assert.equal(first.status, 200);
	const again = await call('PUT', '/leader/db', 'name=one&ttl=60');
	assert.equal(again.text, first.text);
	assert.ok(again.index > first.index);
	const waiting = call('PUT', '/leader/db', 'name=two&ttl=60');
	await untilQueueLength('db', 2);
	assert.equal((await call('GET', '/v2/leader/db')).text, 'one');
	assert.equal((await call('DELETE', '/leader/db?name=one')).status, 200);
	assert.ok(Number((await waiting).text) > Number(first.text));
	assert.equal((await call('GET', '/leader/db')).text, 'two');
});

test('v2: modules: a follower redirects an acquire to the leader, and serves the holder itself', async () => {
	await call('POST', '/lock/job', 'ttl=60&value=a');
	const other = { slot: toSlot(2), id: 'a1', name: 'two', peerUrls: [], clientUrls: ['http://two:2379'], learner: false };
	worker.reader.write((view) => putMember(view, other));
	worker.leaderView = { role: 'follower', term: toTerm(2), leader: other.slot };
	const redirected = await fetch(`${served.url}/mod/v2/lock/job?ttl=5`, { method: 'POST', redirect: 'manual' });
	assert.deepEqual([redirected.status, redirected.headers.get('location')], [307, 'http://two:2379/mod/v2/lock/job?ttl=5']);
	assert.equal((await call('GET', '/lock/job')).text, 'a');
});

test('v2: modules: an unknown module, an empty name and an unsupported method are rejected', async () => {
	assert.equal((await call('GET', '/v2/other/x')).status, 404);
	assert.equal((await call('GET', '/v2/lock/')).status, 404);
	assert.equal((await call('POST', '/v2/leader/x', 'name=a&ttl=5')).status, 405);
});
