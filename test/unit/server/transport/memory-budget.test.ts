/** Requests and responses outside the path of large gRPC ranges also count against the memory budget. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:http';
import { test } from 'node:test';
import { LargeResponses } from '../../../../src/server/transport/limits/large-responses.ts';
import { executePut } from '../../../../src/state/mvcc/execute.ts';
import { LATEST } from '../../../../src/state/mvcc/latest-tree.ts';
import { readStoreState, writeStoreState } from '../../../../src/state/mvcc/store-state.ts';
import { eventually } from '../../../support/eventually.ts';
import { FrontEndHarness } from '../grpc/front-end-harness.ts';
import { openRawServer, RawCaller } from './http2/raw-connection.ts';

const PLENTY = 2 ** 30;
const KEYS = 20;
const VALUE = Buffer.alloc(100_000, 'v');

async function open(t, { responses = PLENTY, arriving = PLENTY } = {}) {
	const used = { bytes: 0, peak: 0 };
	const loads = new LargeResponses((bytes) => {
		used.bytes += bytes;
		used.peak = Math.max(used.peak, used.bytes);
		return used.bytes <= responses;
	});
	const memory = { total: PLENTY, unsent: PLENTY, unread: PLENTY, arriving };
	const harness = await FrontEndHarness.open([], { memory }, { loads });
	t.after(() => harness.close());
	harness.worker.reader.write((view) => {
		const state = readStoreState(view);
		for (let i = 0; i < KEYS; i++) {
			executePut({ view, state, latest: LATEST }, { kind: 'put', key: Buffer.from(`k${i}`), value: VALUE, lease: 0n });
		}
		writeStoreState(view, state);
	});
	const post = async (body: string): Promise<number> => {
		const response = await fetch(`${harness.url}/v3/kv/range`, { method: 'POST', body });
		await response.arrayBuffer();
		return response.status;
	};
	return { harness, used, post };
}

test('memory budget: a large list over a WebSocket arrives as one message', async (t) => {
	const { harness } = await open(t);
	const socket = new WebSocket(`${harness.url.replace('http', 'ws')}/v3/kv/range`);
	socket.onopen = () => socket.send('{"key":"aw==","range_end":"bA=="}');
	const [{ data }] = await once(socket, 'message');
	assert.equal(JSON.parse(data).kvs.filter(({ value }) => value === VALUE.toString('base64')).length, KEYS);
});

test('memory budget: an incomplete HTTP body holds its memory until the client disconnects, and small requests continue', async (t) => {
	const { harness, post } = await open(t, { arriving: 50_000 });
	const [small, large] = ['{"key":"eA=="}', '{"key":"eA=="}'.padEnd(40_000)];
	const stalled = request(`${harness.url}/v3/kv/range`, { method: 'POST' }).on('error', () => {});
	stalled.write(' '.repeat(16_000));
	await eventually(async () => (await post(large)) === 429, { what: 'a large body to be refused' });
	assert.equal(await post(small), 200);
	stalled.destroy();
	await eventually(async () => (await post(large)) === 200, { what: 'a large body to be accepted again' });
});

const UPGRADE = { Connection: 'Upgrade', Upgrade: 'websocket', 'Sec-WebSocket-Version': 13, 'Sec-WebSocket-Key': btoa('0123456789abcdef') };
/** Each opens a watch, and returns the stream that takes the rest of its first message, and a promise of the first response. */
const STREAMS = {
	'JSON stream': async (url: string) => {
		const input = request(url, { method: 'POST' }).on('error', () => {});
		input.write('{');
		return { input, reply: new Promise((resolve) => input.once('response', (response) => response.once('data', resolve))) };
	},
	WebSocket: async (url: string) => {
		const [, input] = await once(request(url, { headers: UPGRADE }).end(), 'upgrade');
		// The header of a text frame of 65,535 bytes.
		input.on('error', () => {}).write(Buffer.of(0x81, 0xfe, 0xff, 0xff, 0, 0, 0, 0));
		return { input, reply: new Promise((resolve) => input.once('data', resolve)) };
	},
};

for (const [name, begin] of Object.entries(STREAMS)) {
	test(`memory budget: an incomplete message of a ${name} holds its memory until it is refused`, async (t) => {
		const { harness, post } = await open(t, { arriving: 50_000 });
		const large = '{"key":"eA=="}'.padEnd(40_000);
		const { input, reply } = await begin(`${harness.url}/v3/watch`);
		input.write(' '.repeat(16_000));
		await eventually(async () => (await post(large)) === 429, { what: 'a large body to be refused' });
		input.write(' '.repeat(40_000));
		assert.match(String(await reply), /too many requests/);
		await eventually(async () => (await post(large)) === 200, { what: 'a large body to be accepted again' });
		input.destroy();
	});
}

test('memory budget: above the limit on unsent bytes, only a connection with a backlog is backed up', async (t) => {
	const seen: boolean[] = [];
	const handle = (_request, call): void => {
		if (seen.length === 0) {
			call.succeed(new Uint8Array(2 ** 20));
		}
		seen.push(call.isBackedUp);
	};
	const server = await openRawServer({ '/get': { shape: 'unary', handle } }, { unsentMax: 2 ** 19 });
	for (const count of [1, 2]) {
		const caller = RawCaller.open(server.port);
		t.after(() => caller.socket.destroy());
		caller.call(1, '/get', Buffer.from('x'));
		await eventually(() => seen.length === count, { what: 'the call' });
	}
	t.after(() => server.close());
	assert.deepEqual(seen, [true, false]);
});
