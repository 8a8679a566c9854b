/** Data that exceeds a limit of the runtime or of gRPC must not end a member: a string has at most 512 MiB, and a gRPC message 2 GiB. */
import assert from 'node:assert/strict';
import { on, once } from 'node:events';
import { type TestContext, test } from 'node:test';
import { WebSocket } from 'ws';
import { Connection } from '../../src/clients/library/connection.ts';
import { etcdserverpb as pb } from '../../src/protocol/etcdpb/generated/messages.js';
import { startMember } from '../support/members/member.ts';
import { startProxy } from '../support/members/proxies.ts';

const ALL = { key: Buffer.from('k'), range_end: Buffer.from('l') };
const JSON_REQUEST = { key: btoa('k'), range_end: btoa('l'), prev_kv: true };
const VALUE_BYTES = 1_000_000;
const KEYS = 550;
/** In base64, these values exceed the limit of a string. */
const JSON_KEYS = 450;
const JSON_WATCH = JSON.stringify({ create_request: { ...JSON_REQUEST, start_revision: JSON_KEYS + 2 } });
/** These values exceed the limit of a gRPC message. */
const TOO_MANY_KEYS = 2_150;

const keyOf = (i: number) => Buffer.from(`k${String(i).padStart(7, '0')}`);
const valueAt = (i: number) => Buffer.alloc(VALUE_BYTES, `${i},`);

function connect(t: TestContext, url: string): Connection {
	const connection = new Connection(url, {}, 60_000, { detectsHangs: false });
	t.after(() => connection.close());
	return connection;
}

async function start(t: TestContext, placement: string, env: Record<string, string> = {}) {
	// A long election timeout extends the request timeout.
	const flags = { placement, 'quota-backend-bytes': '8000000000', 'max-txn-ops': '5000', 'election-timeout': '50000' };
	const member = await startMember({ flags, env });
	t.after(() => member.kill());
	const connection = connect(t, member.clientUrl);
	const call = async (service: string, method: string, request: object) =>
		pb[`${method}Response`].decode(await connection.unary(`/etcdserverpb.${service}/${method}`, pb[`${method}Request`].encode(request).finish(), {}));
	return { url: member.clientUrl, connection, call };
}

async function startFilled(t: TestContext, placement: string, keys: number) {
	const started = await start(t, placement);
	for (let i = 0; i < keys; i++) {
		await started.call('KV', 'Put', { key: keyOf(i), value: valueAt(i) });
	}
	return started;
}

/** Creates the watchers on one stream, and waits for the first. Returns a function that reads the next events or cancellation. */
async function watch(connection: Connection, ...requests: readonly object[]) {
	const stream = connection.stream('/etcdserverpb.Watch/Watch', {});
	const messages = stream.messages[Symbol.asyncIterator]();
	const next = async () => pb.WatchResponse.decode((await messages.next()).value);
	for (const request of requests) {
		stream.write(pb.WatchRequest.encode({ create_request: { ...ALL, prev_kv: true, ...request } }).finish());
	}
	assert.ok((await next()).created);
	return async () => {
		let response = await next();
		while (response.created) {
			response = await next();
		}
		return response;
	};
}

function countIntact(kvs: readonly { key: Uint8Array; value: Uint8Array }[], first = 0): number {
	return kvs.filter(({ key, value }, i) => keyOf(first + i).equals(key) && valueAt(first + i).equals(value)).length;
}

/** Checks the values in JSON that is too long for a string, and returns the text without them. */
function withoutValues(json: Buffer, keys: number): string {
	const name = '"value":"';
	let text = '';
	let at = 0;
	for (let i = 0; i < keys; i++) {
		const lo = json.indexOf(name, at) + name.length;
		text += json.toString('utf8', at, lo);
		at = json.indexOf('"', lo);
		assert.ok(json.toString('utf8', lo, at) === valueAt(i).toString('base64'), `value ${i} differs in ${json.subarray(0, 200)}`);
	}
	return text + json.toString('utf8', at);
}

/** Reads a watch response up to the end of the line with the events. */
async function readEvents({ body }: Response): Promise<string> {
	const chunks = [];
	let bytes = 0;
	for await (const chunk of body) {
		chunks.push(chunk);
		bytes += chunk.length;
		if (bytes > VALUE_BYTES && chunk.at(-1) === 0x0a) {
			break;
		}
	}
	return withoutValues(Buffer.concat(chunks), JSON_KEYS).trimEnd();
}

for (const placement of ['own', 'single']) {
	test(`large data: ${placement}: a revision of 550 MB arrives in one response`, async (t) => {
		const { connection, call } = await startFilled(t, placement, KEYS);
		const next = await watch(connection, {});
		const [{ events }] = await Promise.all([next(), call('KV', 'DeleteRange', ALL)]);
		assert.equal(countIntact(events.map(({ prev_kv }) => prev_kv)), KEYS);
	});

	test(`large data: ${placement}: a JSON transaction returns 550 MB of previous values`, async (t) => {
		const { url } = await startFilled(t, placement, KEYS);
		const response = await fetch(`${url}/v3/kv/txn`, { method: 'POST', body: JSON.stringify({ success: [{ request_delete_range: JSON_REQUEST }] }) });
		const { responses } = JSON.parse(withoutValues(Buffer.from(await response.arrayBuffer()), KEYS));
		assert.equal(responses[0].response_delete_range.prev_kvs.length, KEYS);
	});
}

test('large data: a revision with 600 MB of JSON', async (parent) => {
	const { url, call } = await startFilled(parent, 'own', JSON_KEYS);
	await call('KV', 'DeleteRange', ALL);

	await parent.test('arrives as a JSON line', async () => {
		const response = await fetch(`${url}/v3/watch`, { method: 'POST', body: JSON_WATCH });
		const text = await readEvents(response);
		assert.equal(JSON.parse(text.split('\n')[1]).result.events.length, JSON_KEYS);
	});

	await parent.test('arrives as a server-sent event', async () => {
		const response = await fetch(`${url}/v3/watch`, { method: 'POST', body: JSON_WATCH, headers: { accept: 'text/event-stream' } });
		const text = await readEvents(response);
		const [, data, id] = /^data: (.*)\nid: (\d+)$/m.exec(text);
		assert.deepEqual([Number(id), JSON.parse(data).events.length], [JSON_KEYS + 2, JSON_KEYS]);
	});

	await parent.test('arrives as a WebSocket message', async (t) => {
		const socket = new WebSocket(`${url}/v3/watch`, { maxPayload: 0 });
		t.after(() => socket.terminate());
		const messages = on(socket, 'message', { close: ['close'] });
		await once(socket, 'open');
		socket.send(JSON_WATCH);
		await messages.next();
		const { value } = await messages.next();
		assert.equal(JSON.parse(withoutValues(value[0], JSON_KEYS)).result.events.length, JSON_KEYS);
	});
});

test('large data: a revision above 2 GiB', async (parent) => {
	const { url, connection, call } = await startFilled(parent, 'own', TOO_MANY_KEYS);
	await call('KV', 'DeleteRange', ALL);

	for (const route of ['a member', 'the proxy']) {
		await parent.test(`${route} cancels only the watcher that cannot receive the revision`, async (t) => {
			const proxy = route === 'the proxy' ? await startProxy({ endpoints: [url] }) : null;
			t.after(() => proxy?.kill());
			const requests = [{}, { prev_kv: false }, { range_end: keyOf(10) }].map((each) => ({ ...each, start_revision: TOO_MANY_KEYS + 2 }));
			const next = await watch(connect(t, proxy?.clientUrl ?? url), ...requests);
			const [whole, keysOnly, narrow] = [await next(), await next(), await next()].sort((a, b) => Number(a.watch_id) - Number(b.watch_id));
			assert.match(whole.cancel_reason, /revision 2152 has \d+ bytes, and the limit is \d+; watch with fragment/);
			assert.deepEqual([whole.canceled, keysOnly.events.length, countIntact(narrow.events.map(({ prev_kv }) => prev_kv))], [true, TOO_MANY_KEYS, 10]);
		});
	}

	await parent.test('a revision arrives in fragments', async () => {
		const next = await watch(connection, { fragment: true, start_revision: TOO_MANY_KEYS + 2 });
		let intact = 0;
		for (let hasMore = true; hasMore;) {
			const { events, fragment } = await next();
			intact += countIntact(
				events.map(({ prev_kv }) => prev_kv),
				intact,
			);
			hasMore = fragment;
		}
		assert.equal(intact, TOO_MANY_KEYS);
	});
});

const SMALL_KEYS = 800_000;
/** Each function returns the number of keys that its request covered. */
const ON_SMALL_KEYS = {
	'a range in a transaction': async (call) => (await call('KV', 'Txn', { success: [{ request_range: ALL }] })).responses[0].response_range.kvs.length,
	'a deletion with previous values': async (call) => (await call('KV', 'DeleteRange', { ...ALL, prev_kv: true })).prev_kvs.length,
	'a sorted range': async (call) => {
		const { kvs } = await call('KV', 'Range', { ...ALL, keys_only: true, sort_order: 2 });
		return kvs.filter(({ key }, i) => keyOf(SMALL_KEYS - 1 - i).equals(key)).length;
	},
	"a list of a lease's keys": async (call) => (await call('Lease', 'LeaseTimeToLive', { ID: 1, keys: true })).keys.length,
	'a lease revocation': async (call) => {
		await call('Lease', 'LeaseRevoke', { ID: 1 });
		return SMALL_KEYS - Number((await call('KV', 'Range', { ...ALL, count_only: true })).count);
	},
};

for (const [name, run] of Object.entries(ON_SMALL_KEYS)) {
	test(`large data: small keys: ${name} fits in the smallest heap of a thread`, async (t) => {
		const { call } = await start(t, 'own', { NODE_OPTIONS: '--max-old-space-size=96' });
		await call('Lease', 'LeaseGrant', { ID: 1, TTL: 3_600 });
		for (let first = 0; first < SMALL_KEYS; first += 5_000) {
			await call('KV', 'Txn', { success: Array.from({ length: 5_000 }, (_, i) => ({ request_put: { key: keyOf(first + i), lease: 1 } })) });
		}
		assert.equal(await run(call), SMALL_KEYS);
	});
}
