import assert from 'node:assert/strict';
import { after, afterEach, before, beforeEach, test } from 'node:test';
import type { Slot } from '../../../../src/base/brand.ts';
import { CODES } from '../../../../src/base/error-codes.ts';
import { etcdserverpb as pb } from '../../../../src/protocol/etcdpb/generated/messages.js';
import { longFromNumber } from '../../../../src/protocol/etcdpb/long-id.ts';
import type { Routes } from '../../../../src/protocol/routes.ts';
import { WatchStreamClient } from '../../../support/clients/watch-stream.ts';
import { eventually } from '../../../support/eventually.ts';
import { FrontEndHarness } from './front-end-harness.ts';

type Posted = Routes['api']['watch'];
type Kind = Posted['kind'];

let harness: FrontEndHarness;

before(async () => {
	harness = await FrontEndHarness.open();
});

beforeEach(() => {
	const { worker } = harness;
	worker.leaderView = { ...worker.leaderView, leader: 1 as Slot };
	worker.isLearner = false;
	worker.selfSlot = 1 as Slot;
	worker.watchPosts.length = 0;
});

afterEach(() => eventually(() => harness.worker.watches.size === 0, { what: 'the streams to be closed' }));

after(() => harness.close());

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const open = (headers: Readonly<Record<string, string>> = {}): WatchStreamClient => new WatchStreamClient(harness.client, headers);

/** Waits for the watch actor to receive a message of this kind. */
function posted<K extends Kind>(kind: K): Promise<Extract<Posted, { kind: K }>> {
	const isIt = (message: Posted): message is Extract<Posted, { kind: K }> => message.kind === kind;
	return eventually(() => harness.worker.watchPosts.find(isIt) ?? null, { what: `the watch actor to get ${kind}` });
}

/** Sends a response from the watch actor to the stream of the first create request. */
async function sendFromActor(response: Parameters<typeof pb.WatchResponse.encode>[0]): Promise<void> {
	const { stream } = await posted('watch_create');
	harness.worker.watches.receive({ kind: 'watch_responses', streams: [[stream]], responses: [pb.WatchResponse.encode(response).finish()] });
}

test('grpc: watch: all options of a create request reach the watch actor', async () => {
	const call = open();
	call.create({
		key: bytes('a'),
		range_end: bytes('b'),
		start_revision: longFromNumber(7),
		progress_notify: true,
		filters: [0, 1],
		prev_kv: true,
		watch_id: longFromNumber(-2),
		fragment: true,
	});
	const { stream, stamp, ...rest } = await posted('watch_create');
	assert.deepEqual(
		{ ...rest, key: Buffer.from(rest.key).toString(), rangeEnd: Buffer.from(rest.rangeEnd).toString() },
		{
			kind: 'watch_create',
			workerId: 0,
			hasWaited: false,
			watchId: -2n,
			key: 'a',
			rangeEnd: 'b',
			startRevision: 7,
			noPut: true,
			noDelete: true,
			prevKv: true,
			fragment: true,
			progressNotify: true,
		},
	);
	assert.ok(stream > 0 && stamp >= 1);
	call.cancel();
});

test("grpc: watch: the watch actor's responses reach the client unchanged", async () => {
	const call = open();
	call.create({ key: bytes('a') });
	await sendFromActor({ watch_id: longFromNumber(5), created: true });
	const response = await call.next();
	assert.deepEqual([response.watch_id.toNumber(), response.created, response.canceled], [5, true, false]);
	call.cancel();
});

test('grpc: watch: cancel and progress requests reach the watch actor', async () => {
	const call = open();
	call.create({ key: bytes('a') });
	call.send({ cancel_request: { watch_id: longFromNumber(3) } });
	call.send({ progress_request: {} });
	assert.equal((await posted('watch_cancel')).watchId, 3n);
	assert.ok((await posted('watch_progress')).stream > 0);
	call.cancel();
});

test('grpc: watch: an empty request is ignored', async () => {
	const call = open();
	call.send({});
	call.create({ key: bytes('a') });
	await posted('watch_create');
	assert.equal(harness.worker.watchPosts.length, 1);
	call.cancel();
});

test('grpc: watch: a malformed request ends the stream', async () => {
	const call = open();
	call.create({ key: bytes('a') });
	call.sendBytes(Uint8Array.of(0x0a, 0x7f));
	const { status, message } = await call.ended;
	assert.equal(status, 13);
	assert.match(message, /^grpc: failed to unmarshal the received message/);
	await posted('watch_close');
});

test('grpc: watch: a client that half-closes keeps its watches', async () => {
	const call = open();
	call.create({ key: bytes('a') });
	call.halfClose();
	await sendFromActor({ created: true });
	assert.equal((await call.next()).created, true);
	call.cancel();
	await posted('watch_close');
});

test('grpc: watch: the watch actor is notified when the client cancels', async () => {
	const call = open();
	call.create({ key: bytes('a') });
	await posted('watch_create');
	call.cancel();
	await posted('watch_close');
});

test('grpc: watch: a stopping member ends the stream with "server stopped"', async () => {
	const call = open();
	call.create({ key: bytes('a') });
	await posted('watch_create');
	harness.worker.watches.endAll(CODES.stopped.code);
	assert.deepEqual(await call.ended, { status: 14, message: 'etcdserver: server stopped' });
});

test('grpc: watch: a learner rejects the stream', async () => {
	harness.worker.isLearner = true;
	harness.worker.selfSlot = 3 as Slot;
	assert.deepEqual(await open().ended, { status: 9, message: 'etcdserver: rpc not supported for learner' });
});

test("grpc: watch: a learner rejects the stream with the status after which the client's version tries another endpoint", async () => {
	harness.worker.isLearner = true;
	harness.worker.selfSlot = 3 as Slot;
	const ends = await Promise.all(['3.4', '3.5', '3.6', '3.7'].map((version) => open({ 'client-api-version': version }).ended));
	assert.deepEqual(
		ends.map(({ status }) => status),
		[14, 14, 9, 9],
	);
});

test('grpc: watch: a promoted member that has not yet learned of its promotion loses no message of the stream', async () => {
	harness.worker.isLearner = true;
	const call = open();
	call.create({ key: bytes('a') });
	await posted('watch_create');
	call.cancel();
});

test('grpc: watch: without a leader, only clients that require one are rejected', async () => {
	harness.worker.leaderView = { ...harness.worker.leaderView, leader: 0 as Slot };
	assert.deepEqual(await open({ hasleader: 'true' }).ended, { status: 14, message: 'etcdserver: no leader' });
	const call = open({ hasleader: 'yes' });
	call.create({ key: bytes('a') });
	await posted('watch_create');
	call.cancel();
});

test('grpc: watch: a stream that requires a leader ends after a long time without one, and the watch actor is notified', async () => {
	const call = open({ hasleader: 'true' });
	call.create({ key: bytes('a') });
	await posted('watch_create');
	const listeners = [...harness.worker.leaderless];
	harness.worker.leaderless.clear();
	for (const notify of listeners) {
		notify();
	}
	assert.deepEqual(await call.ended, { status: 14, message: 'etcdserver: no leader' });
	await posted('watch_close');
});

test('grpc: watch: a stream that has ended removes its leader listener', async () => {
	const canceled = open({ hasleader: 'true' });
	const ended = open({ hasleader: 'true' });
	canceled.create({ key: bytes('a') });
	ended.create({ key: bytes('b') });
	await eventually(() => harness.worker.watchPosts.length === 2, { what: 'both watchers' });
	canceled.cancel();
	harness.worker.watches.endAll(CODES.stopped.code);
	await ended.ended;
	await eventually(() => harness.worker.leaderless.size === 0, { what: 'the listeners to be removed' });
});
