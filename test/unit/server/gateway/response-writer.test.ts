import assert from 'node:assert/strict';
import { test } from 'node:test';
import { etcdserverpb as pb } from '../../../../src/protocol/etcdpb/generated/messages.js';
import { GATEWAY_METHODS } from '../../../../src/server/gateway/methods.ts';
import { PiecewiseJson } from '../../../../src/server/gateway/piecewise-json.ts';
import { ResponseWriter } from '../../../../src/server/gateway/response-writer.ts';
import { messageToJson } from '../../../../src/server/gateway/to-json.ts';
import { unlimitedPools } from '../../../support/fakes/idle-ports.ts';

const method = GATEWAY_METHODS.get('/v3/watch');
const events = [1, 3_000_000, 0, 2_000_000].map((bytes) => ({ kv: { key: Buffer.from('k'), value: Buffer.alloc(bytes, 'v') } }));
const LARGE = pb.WatchResponse.encode({ header: { revision: 2 }, watch_id: 0, events }).finish();
const SMALL = pb.WatchResponse.encode({ canceled: true }).finish();

/** Writes a large and a small message to a client that takes one part at a time. */
function writeBoth() {
	const texts: string[] = [];
	const { promise: ended, resolve: end } = Promise.withResolvers();
	const write = (text: string): boolean => {
		texts.push(text);
		setImmediate(() => writer.resume());
		return false;
	};
	const pool = unlimitedPools().output;
	const writer = new ResponseWriter(
		{ method, encoding: 'base64' },
		{ sink: { message: write, part: write, end }, pool, connection: {}, drained: () => {} },
	);
	writer.message(LARGE);
	writer.message(SMALL);
	writer.end({ status: 0, message: '' });
	return { writer, texts, pool, ended };
}

test('gateway: large messages: later messages and the end wait for the last part', async () => {
	const { texts, pool, ended } = writeBoth();
	await ended;
	const [large, small] = [LARGE, SMALL].map((bytes) => `{"result":${messageToJson(method.response, bytes, 'base64')}}`);
	assert.ok(texts.join('') === `${large}${small}`);
	assert.equal(pool.usedBytes, 0);
});

test('gateway: large messages: a message counts against the output pool until the client disconnects', () => {
	const { writer, pool } = writeBoth();
	const before = pool.usedBytes;
	writer.discard();
	assert.deepEqual([before, pool.usedBytes], [LARGE.length, 0]);
});

test('gateway: large messages: nested ranges are transcoded as they pass, from reused pieces of any size', () => {
	const shape = GATEWAY_METHODS.get('/v3/kv/txn').response;
	const kvs = Array.from({ length: 20 }, (_, i) => ({ key: Buffer.from(`k${i}`), value: Buffer.alloc(10 * i, 'v'), lease: -i }));
	const range = { response_range: { header: {}, kvs, count: 300 } };
	const bytes = pb.TxnResponse.encode({
		succeeded: true,
		responses: [range, { response_put: {} }, { response_txn: { responses: [range] } }],
	}).finish();
	for (let size = 1; size <= 64; size++) {
		const json = new PiecewiseJson(shape, 'base64');
		const texts: string[] = [];
		for (let at = 0; at < bytes.length; at += size) {
			const piece = Buffer.from(bytes.subarray(at, at + size));
			texts.push(json.push(piece));
			piece.fill(0);
		}
		assert.equal(texts.join('') + json.end(), messageToJson(shape, bytes, 'base64'));
		assert.ok(texts.every(({ length }) => length < 600));
	}
});
