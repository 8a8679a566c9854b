/**
 * Compares where quorate and etcd end HTTP chunks, WebSocket frames and DATA frames. The protocols allow any position, but some clients parse each chunk
 * or frame as one message. `npm run prove -- framing` runs such clients.
 */
// Placement: own
// Needs: etcd
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:http2';
import { before, describe, test } from 'node:test';
import { etcdserverpb as pb } from '../../src/protocol/etcdpb/generated/messages.js';
import { block, END_HEADERS, frame, setting, TYPE, uint32 } from '../support/clients/h2-bytes.ts';
import { RawStream, type Unit } from '../support/clients/raw-stream.ts';
import type { Member } from '../support/members/member.ts';
import { RawCaller } from '../unit/server/transport/http2/raw-connection.ts';
import { configurations } from './configurations.ts';
import { usePair } from './pair.ts';

const DEADLINE_MS = 60_000;
const INITIAL_WINDOW_SIZE = 4;
const OPEN_WINDOW = 2 ** 30;
const LAST = 'the last value';
const VALUE_BYTES = [10, 3_000, 270_000, 1_400_000, 1_400_000, 1_400_000];
const LEASE_IDS = Array.from({ length: 50 }, (_, i) => i + 1);
const base64 = (text: string): string => Buffer.from(text).toString('base64');
const WATCH = { key: base64('a'), range_end: base64('b'), start_revision: 1, prev_kv: true };
const hasLast = ({ text }: Unit): boolean => text.includes(base64(LAST)) || text.includes(LAST);

/** With its previous values, the deletion is a large revision, which quorate streams from the store. */
async function writeHistory({ client }: Member): Promise<void> {
	for (const [i, bytes] of VALUE_BYTES.entries()) {
		await client.put(`a${i}`, 'é'.repeat(bytes / 2), DEADLINE_MS);
	}
	await client.delete('a', { rangeEnd: 'b', deadlineMs: DEADLINE_MS });
	await client.put('a', LAST, DEADLINE_MS);
}

/** Throws unless each unit is one JSON message. Pings, the empty last chunk and etcd's `newline-chunk` (known-differences.md) are skipped. */
function parseEach(units: readonly Unit[]) {
	return units.filter(({ text }) => text !== '' && text !== '\n').map(({ text }) => JSON.parse(text));
}

function eventsOf(units: readonly Unit[]): readonly string[] {
	const events = parseEach(units).flatMap(({ result }) => result.events ?? []);
	return events.map(({ kv, prev_kv }) => `${kv.key} ${kv.mod_revision} ${kv.value?.length} ${prev_kv?.value.length}`);
}

function prefixed(message: Uint8Array): Buffer {
	return Buffer.concat([Buffer.of(0), uint32(message.length), message]);
}

/** Returns the messages of a gRPC stream up to the frame that ends with `last`. Throws unless each message ends a DATA frame. */
async function readGrpc(url: URL, requests: readonly Uint8Array[], last: Buffer): Promise<readonly Buffer[]> {
	const caller = RawCaller.open(Number(url.port), setting(INITIAL_WINDOW_SIZE, OPEN_WINDOW));
	const authority = Buffer.of(0x01, url.host.length, ...Buffer.from(url.host));
	caller.send(
		frame(TYPE.window, 0, 0, uint32(OPEN_WINDOW)),
		frame(TYPE.headers, END_HEADERS, 1, Buffer.concat([authority, block(url.pathname)])),
		frame(TYPE.data, 0, 1, Buffer.concat(requests.map(prefixed))),
	);
	await caller.waitForFrame(({ type, payload }) => type === TYPE.data && payload.subarray(-last.length).equals(last));
	caller.socket.destroy();
	const messages: Buffer[][] = [];
	let missingBytes = 0;
	for (const { payload } of caller.frames.filter(({ type }) => type === TYPE.data)) {
		if (missingBytes === 0) {
			missingBytes = 5 + payload.readUInt32BE(1);
			messages.push([]);
			assert.ok(missingBytes > 16_384 || payload.length >= missingBytes, 'a message that fits into a DATA frame is split');
		}
		missingBytes -= payload.length;
		assert.ok(missingBytes >= 0, 'a DATA frame holds bytes of two messages');
		messages.at(-1)?.push(payload);
	}
	return messages.map((parts) => Buffer.concat(parts).subarray(5));
}

/** Returns the header blocks of the response to a range, with the fields in their order. */
async function grpcHeaders(url: string, { contentType, key }: { readonly contentType: string; readonly key: string }) {
	const session = connect(url);
	const stream = session.request({ ':method': 'POST', ':path': '/etcdserverpb.KV/Range', 'content-type': contentType, te: 'trailers' });
	const blocks: unknown[] = [];
	const record = (fields: object): number => blocks.push(Object.entries(fields));
	stream.on('response', record).on('trailers', record).resume();
	stream.end(prefixed(pb.RangeRequest.encode({ key: Buffer.from(key) }).finish()));
	await once(stream, 'close');
	session.destroy();
	return blocks;
}

const COMPARISONS: Readonly<Record<string, (url: string) => Promise<readonly unknown[]>>> = {
	'each HTTP chunk of a watch is one message': async (url) => {
		const stream = await RawStream.http(`${url}/v3/watch`, { body: JSON.stringify({ create_request: WATCH }) });
		return eventsOf(await stream.readUntil(hasLast));
	},
	'each HTTP chunk of a watch with fragments is one message': async (url) => {
		const stream = await RawStream.http(`${url}/v3/watch`, { body: JSON.stringify({ create_request: { ...WATCH, fragment: true } }) });
		return eventsOf(await stream.readUntil(hasLast));
	},
	'each WebSocket frame of a watch is one message': async (url) => {
		const stream = await RawStream.webSocket(`${url}/v3/watch`, { body: JSON.stringify({ create_request: WATCH }) });
		return eventsOf(await stream.readUntil(hasLast));
	},
	'each HTTP chunk of a burst of renewals is one message': async (url) => {
		const stream = await RawStream.http(`${url}/v3/lease/keepalive`, { body: LEASE_IDS.map((id) => `{"ID":${id}}`).join('') });
		return parseEach(await stream.readUntil(({ text }) => text === '')).map(({ result }) => result.ID);
	},
	'each HTTP chunk of an observed election is one message': async (url) => {
		const name = base64('election');
		await fetch(`${url}/v3/kv/put`, { method: 'POST', body: JSON.stringify({ key: base64('election/1'), value: base64('v'.repeat(300_000)) }) });
		const stream = await RawStream.http(`${url}/v3/election/observe`, { body: JSON.stringify({ name }) });
		return parseEach(await stream.readUntil(({ text }) => text.endsWith('\n'))).map(({ result }) => result.kv.value.length);
	},
	'each HTTP chunk of a snapshot is one message': async (url) => {
		const stream = await RawStream.http(`${url}/v3/maintenance/snapshot`, { body: '{}' });
		return [...new Set(parseEach(await stream.readUntil(({ text }) => text === '')).map(({ result }) => typeof result.blob))];
	},
	'each HTTP chunk of a v2 stream is one event': async (url) => {
		const stream = await RawStream.http(`${url}/v2/keys/a?wait=true&stream=true`);
		const put = async (value: string) => (await fetch(`${url}/v2/keys/a`, { method: 'PUT', body: new URLSearchParams({ value }) })).text();
		await Promise.all(Array.from({ length: 10 }, () => put('burst')));
		await put('v'.repeat(300_000));
		await put(LAST);
		return parseEach(await stream.readUntil(hasLast)).map(({ node }) => node.value.length);
	},
	'each message of a watch ends a DATA frame': async (url) => {
		const request = pb.WatchRequest.encode({ create_request: { ...WATCH, key: Buffer.from('a'), range_end: Buffer.from('b') } }).finish();
		const messages = await readGrpc(new URL('/etcdserverpb.Watch/Watch', url), [request], Buffer.from(LAST));
		return messages.flatMap((bytes) => pb.WatchResponse.decode(bytes).events).map(({ kv }) => `${kv.key} ${kv.mod_revision}`);
	},
	'each message of a burst of renewals has its own DATA frame': async (url) => {
		const requests = LEASE_IDS.map((ID) => pb.LeaseKeepAliveRequest.encode({ ID }).finish());
		const last = Buffer.from(pb.LeaseKeepAliveResponse.encode({ ID: LEASE_IDS.at(-1) }).finish());
		const messages = await readGrpc(new URL('/etcdserverpb.Lease/LeaseKeepAlive', url), requests, last);
		return messages.map((bytes) => String(pb.LeaseKeepAliveResponse.decode(bytes).ID));
	},
	'gRPC headers and trailers have the same fields in the same order': (url) =>
		Promise.all(
			['application/grpc', 'application/grpc+proto'].flatMap((contentType) => ['a', ''].map((key) => grpcHeaders(url, { contentType, key }))),
		),
};

for (const configuration of configurations()) {
	describe(`clients: framing (${configuration.title})`, () => {
		const pair = usePair(configuration);
		before(() => Promise.all(Object.values(pair()).map(writeHistory)));

		for (const [title, read] of Object.entries(COMPARISONS)) {
			test(`clients: framing: ${title}`, async () => {
				const expected = await read(pair().etcd.clientUrl);
				assert.notEqual(expected.length, 0);
				assert.deepEqual(await read(pair().quorate.clientUrl), expected);
			});
		}

		test('clients: framing: each HTTP chunk of server-sent events is one event, also with text that is not ASCII', async () => {
			const url = `${pair().quorate.clientUrl}/v3/watch?encoding=utf8&key=a&range_end=b&start_revision=1&prev_kv=true`;
			const units = await (await RawStream.http(url, { accept: 'text/event-stream' })).readUntil(hasLast);
			assert.ok(units.every(({ text }) => text.indexOf('\n\n') === text.length - 2));
		});
	});
}
