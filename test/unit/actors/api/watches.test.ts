import assert from 'node:assert/strict';
import { test } from 'node:test';
import { WorkerWatches } from '../../../../src/actors/api/watches.ts';
import { CODES } from '../../../../src/base/error-codes.ts';
import { WATCH_ACK_BYTES, WORKER_WATCH_CREATES_MAX, WORKER_WATCH_STREAMS_MAX } from '../../../../src/base/limits.ts';
import { etcdserverpb as pb } from '../../../../src/protocol/etcdpb/generated/messages.js';
import { longFromNumber } from '../../../../src/protocol/etcdpb/long-id.ts';
import type { WatchRequest, WatchStream } from '../../../../src/protocol/interfaces/watches.ts';
import type { Routes } from '../../../../src/protocol/routes.ts';

const REQUEST: WatchRequest = {
	watchId: 0n,
	key: Uint8Array.of(97),
	rangeEnd: new Uint8Array(0),
	startRevision: 0,
	noPut: false,
	noDelete: false,
	prevKv: false,
	fragment: false,
	progressNotify: false,
};
const LARGE = new Uint8Array(WATCH_ACK_BYTES);

class Listener {
	readonly received: Uint8Array[] = [];
	readonly ends: number[] = [];
	hasCapacity = true;

	response(bytes: Uint8Array): boolean {
		this.received.push(bytes);
		return this.hasCapacity;
	}

	ended(code: number): void {
		this.ends.push(code);
	}
}

class Harness {
	readonly posted: Routes['api']['watch'][] = [];
	wakes = 0;
	readonly watches = new WorkerWatches(3, {
		streamsMax: WORKER_WATCH_STREAMS_MAX,
		post: (message) => this.posted.push(message),
		revision: () => 7,
		wake: () => {
			this.wakes += 1;
		},
	});

	open(listener = new Listener()): { readonly stream: WatchStream; readonly listener: Listener } {
		const stream = this.watches.open(listener);
		assert.ok(typeof stream !== 'number');
		return { stream, listener };
	}

	respond(streams: readonly number[], response: Uint8Array): void {
		this.watches.receive({ kind: 'watch_responses', streams: [streams], responses: [response] });
	}

	kinds(): string[] {
		return this.posted.map(({ kind }) => kind);
	}
}

test("api: watches: a create request carries the worker ID, the stream and the worker's revision", () => {
	const harness = new Harness();
	harness.open().stream.create({ ...REQUEST, startRevision: 5, watchId: 9n });
	assert.deepEqual(harness.posted, [
		{ kind: 'watch_create', workerId: 3, stream: 1, stamp: 7, hasWaited: false, ...REQUEST, startRevision: 5, watchId: 9n },
	]);
});

test('api: watches: an empty key means the smallest key', () => {
	const harness = new Harness();
	harness.open().stream.create({ ...REQUEST, key: new Uint8Array(0) });
	const [create] = harness.posted;
	assert.deepEqual(create?.kind === 'watch_create' ? create.key : null, Uint8Array.of(0));
});

test('api: watches: a response goes to the streams that it names, except closed ones', () => {
	const harness = new Harness();
	const [a, b, c] = [harness.open(), harness.open(), harness.open()];
	b.stream.close();
	harness.respond([1, 2, 3], Uint8Array.of(1));
	harness.respond([1], Uint8Array.of(2));
	assert.deepEqual(
		[a, b, c].map(({ listener }) => listener.received.length),
		[2, 0, 1],
	);
});

test('api: watches: accepted bytes are acknowledged once per iteration, and only above a threshold', () => {
	const harness = new Harness();
	const { stream } = harness.open();
	stream.create(REQUEST);
	harness.respond([1], Uint8Array.of(1));
	harness.watches.flush();
	assert.deepEqual(harness.kinds(), ['watch_create']);
	harness.respond([1], LARGE);
	harness.respond([1], LARGE);
	harness.watches.flush();
	harness.watches.flush();
	assert.deepEqual(harness.posted.slice(1), [{ kind: 'watch_acked', workerId: 3, streams: [1], bytes: [1 + 2 * LARGE.length] }]);
});

test('api: watches: bytes that a slow connection has not accepted are not acknowledged until it drains', () => {
	const harness = new Harness();
	const { stream, listener } = harness.open();
	listener.hasCapacity = false;
	harness.respond([1], LARGE);
	harness.respond([1], LARGE);
	harness.watches.flush();
	assert.deepEqual(harness.posted, []);
	stream.drained();
	assert.equal(harness.wakes, 1);
	harness.watches.flush();
	assert.deepEqual(harness.posted, [{ kind: 'watch_acked', workerId: 3, streams: [1], bytes: [2 * LARGE.length] }]);
});

test('api: watches: a connection that accepts a response again releases the credit of earlier ones, even without a drain', () => {
	const harness = new Harness();
	const { listener } = harness.open();
	listener.hasCapacity = false;
	harness.respond([1], LARGE);
	listener.hasCapacity = true;
	harness.respond([1], LARGE);
	harness.watches.flush();
	assert.deepEqual(harness.posted, [{ kind: 'watch_acked', workerId: 3, streams: [1], bytes: [2 * LARGE.length] }]);
});

test('api: watches: a response that is a small part of a large frame is copied out of it', () => {
	const harness = new Harness();
	const { listener } = harness.open();
	const frame = new Uint8Array(100_000);
	harness.respond([1], frame.subarray(10, 20));
	assert.deepEqual(listener.received, [new Uint8Array(10)]);
	assert.notEqual(listener.received[0]?.buffer, frame.buffer);
});

test('api: watches: closing a stream notifies the watch actor only if the stream was announced to it', () => {
	const harness = new Harness();
	harness.open().stream.close();
	const { stream } = harness.open();
	stream.create(REQUEST);
	stream.close();
	stream.close();
	stream.cancel(0n);
	assert.deepEqual(harness.kinds(), ['watch_create', 'watch_close']);
	assert.equal(harness.watches.size, 0);
});

test('api: watches: a stop ends every stream once', () => {
	const harness = new Harness();
	const { stream, listener } = harness.open();
	harness.watches.endAll(CODES.stopped.code);
	harness.watches.endAll(CODES.stopped.code);
	stream.create(REQUEST);
	assert.deepEqual([listener.ends, harness.posted], [[CODES.stopped.code], []]);
});

test('api: watches: create responses are distinguished from events', () => {
	const harness = new Harness();
	const { stream, listener } = harness.open();
	const header = { cluster_id: longFromNumber(2), member_id: longFromNumber(3), revision: longFromNumber(300), raft_term: longFromNumber(2) };
	for (let i = 0; i <= WORKER_WATCH_CREATES_MAX; i++) {
		stream.create(REQUEST);
		const watch_id = longFromNumber(i);
		harness.respond([1], pb.WatchResponse.encode({ header, watch_id, created: true }).finish());
		harness.respond([1], pb.WatchResponse.encode({ header, watch_id, events: [] }).finish());
	}
	assert.deepEqual([listener.ends, listener.received.length], [[], 2 * (WORKER_WATCH_CREATES_MAX + 1)]);
});

test('api: watches: too many pending create requests end the stream that sends them', () => {
	const harness = new Harness();
	const { stream, listener } = harness.open();
	while (listener.ends.length === 0 && harness.posted.length < 1_000_000) {
		stream.create(REQUEST);
	}
	assert.deepEqual(listener.ends, [CODES.too_many_requests.code]);
	assert.equal(harness.posted.at(-1)?.kind, 'watch_close');
});

const page = (byte: number, code = 0) => ({ kind: 'watch_page', stream: 1, code, head: new Uint8Array(0), events: Uint8Array.of(byte) }) as const;

test('api: watches: a listener that takes only whole responses receives streamed ones joined, and in order', () => {
	const harness = new Harness();
	const { listener } = harness.open();
	harness.watches.receive({ kind: 'watch_streamed', stream: 1, sizes: [2, 1] });
	harness.respond([1], Uint8Array.of(4));
	for (const byte of [1, 2, 3]) {
		harness.watches.receive(page(byte));
	}
	assert.deepEqual(listener.received.map(String), ['1,2', '3', '4']);
});

test('api: watches: a failed page ends the stream, and fails its streamed responses with the same code', () => {
	const { code } = CODES.read_interrupted;
	const harness = new Harness();
	const messages = [];
	const results = [];
	const { listener } = harness.open(Object.assign(new Listener(), { streamed: (message) => messages.push(message) }));
	harness.watches.receive({ kind: 'watch_streamed', stream: 1, sizes: [2, 1] });
	messages[0].read((result) => results.push(result));
	harness.watches.receive(page(0, code));
	messages[1].read((result) => results.push(result));
	assert.deepEqual({ ends: listener.ends, results }, { ends: [code], results: [code, code] });
});
