/** A member streams the events of a large revision from its store, on every route. proofs/large-data.test.ts has the extreme sizes. */
// Tier: extended
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:http2';
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { Connection } from '../../../src/clients/library/connection.ts';
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { frame } from '../../support/clients/grpc-client.ts';
import { fillManyKeys, MANY_KEYS_RANGE, manyValueHead } from '../../support/loads/many-keys.ts';
import { startMember } from '../../support/members/member.ts';
import { startProxy } from '../../support/members/proxies.ts';

const KEYS = 2_000;
const VALUE_BYTES = 5_000;
const PREFIX_BYTES = 5;
const ALL = { key: Buffer.from(MANY_KEYS_RANGE.from), range_end: Buffer.from(MANY_KEYS_RANGE.end) };

function countIntact(values: readonly Uint8Array[]): number {
	return values.filter((value, at) => Buffer.from(value).toString() === manyValueHead(at, 1).padEnd(VALUE_BYTES, '.')).length;
}

/** Opens a watch, and reads until its events have begun. The returned function reads the rest, and counts the correct previous values. */
async function beginWatch(t: TestContext, url: string, request: object): Promise<() => Promise<number>> {
	const session = connect(url);
	t.after(() => session.destroy());
	const stream = session.request({ ':method': 'POST', ':path': '/etcdserverpb.Watch/Watch', 'content-type': 'application/grpc', te: 'trailers' });
	stream.write(frame(pb.WatchRequest.encode({ create_request: { ...ALL, prev_kv: true, ...request } }).finish()));
	const read = async (bytes: number): Promise<Buffer> => {
		const chunks: Buffer[] = [];
		for (let left = bytes; left > 0;) {
			const chunk = stream.read(Math.min(left, Math.max(1, stream.readableLength)));
			if (chunk === null) {
				assert.ok(!stream.closed, 'the stream has ended');
				await once(stream, 'readable', { signal: AbortSignal.timeout(30_000) });
			} else {
				chunks.push(chunk);
				left -= chunk.length;
			}
		}
		return Buffer.concat(chunks);
	};
	const readLength = async (): Promise<number> => (await read(PREFIX_BYTES)).readUInt32BE(1);
	assert.ok(pb.WatchResponse.decode(await read(await readLength())).created);
	const firstLength = await readLength();
	return async () => {
		const responses = [pb.WatchResponse.decode(await read(firstLength))];
		while (responses.at(-1).fragment) {
			responses.push(pb.WatchResponse.decode(await read(await readLength())));
		}
		return countIntact(responses.flatMap(({ events }) => events.map(({ prev_kv }) => prev_kv.value)));
	};
}

/** Returns the JSON watch's lines up to the one with the events. */
async function readLines(url: string, revision: number, accept: string): Promise<readonly string[]> {
	const create_request = { key: btoa(MANY_KEYS_RANGE.from), range_end: btoa(MANY_KEYS_RANGE.end), prev_kv: true, start_revision: revision };
	const { body } = await fetch(`${url}/v3/watch`, { method: 'POST', body: JSON.stringify({ create_request }), headers: { accept } });
	const input = Readable.fromWeb(body);
	const lines: string[] = [];
	let hasEvents = false;
	for await (const line of createInterface({ input })) {
		lines.push(line);
		hasEvents ||= line.includes('"events"');
		if (hasEvents && (line === '' || accept === 'application/json')) {
			break;
		}
	}
	input.destroy();
	return lines;
}

for (const placement of ['own', 'single']) {
	test(`large revisions: ${placement}: a deletion with 10 MB of previous values`, async (parent) => {
		const member = await startMember({ flags: { placement } });
		const url = member.clientUrl;
		const connection = new Connection(url, {}, 60_000, { detectsHangs: false });
		parent.after(() => connection.close());
		parent.after(() => member.kill());
		const call = (path: string, request: Uint8Array) => connection.unary(`/etcdserverpb.${path}`, request, {});
		await fillManyKeys(url, { keys: KEYS, versions: 1, valueBytes: VALUE_BYTES });
		const deleted = pb.DeleteRangeResponse.decode(await call('KV/DeleteRange', pb.DeleteRangeRequest.encode(ALL).finish()));
		const revision = Number(deleted.header.revision);

		for (const fragment of [false, true]) {
			await parent.test(`arrives ${fragment ? 'in fragments' : 'in one response'}`, async (t) => {
				const finish = await beginWatch(t, url, { start_revision: revision, fragment });
				assert.equal(await finish(), KEYS);
			});
		}

		await parent.test('arrives through the proxy', async (t) => {
			const proxy = await startProxy({ endpoints: [url] });
			const finish = await beginWatch(t, proxy.clientUrl, { start_revision: revision });
			t.after(() => proxy.kill());
			assert.equal(await finish(), KEYS);
		});

		await parent.test('arrives as JSON', async () => {
			const { events } = JSON.parse((await readLines(url, revision, 'application/json'))[1]).result;
			assert.equal(countIntact(events.map(({ prev_kv }) => Buffer.from(prev_kv.value, 'base64'))), KEYS);
		});

		await parent.test('has its revision as the ID of a server-sent event', async () => {
			await member.client.put('later', '');
			const ids = (await readLines(url, revision, 'text/event-stream')).filter((line) => line.startsWith('id: '));
			assert.deepEqual(ids, [`id: ${revision - 1}`, `id: ${revision}`]);
		});

		await parent.test('arrives across a defragmentation and a compaction', async (t) => {
			const finish = await beginWatch(t, url, { start_revision: revision });
			await call('Maintenance/Defragment', new Uint8Array(0));
			await call('KV/Compact', pb.CompactionRequest.encode({ revision, physical: true }).finish());
			assert.equal(await finish(), KEYS);
		});
	});
}
