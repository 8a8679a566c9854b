import assert from 'node:assert/strict';
import { test } from 'node:test';
import { etcdserverpb as pb } from '../../../../src/protocol/etcdpb/generated/messages.js';
import { GATEWAY_METHODS } from '../../../../src/server/gateway/methods.ts';
import { ResponseWriter } from '../../../../src/server/gateway/response-writer.ts';
import { messageToJson } from '../../../../src/server/gateway/to-json.ts';

const method = GATEWAY_METHODS.get('/v3/watch');
const events = [1, 3_000_000, 0, 2_000_000].map((bytes) => ({ kv: { key: Buffer.from('k'), value: Buffer.alloc(bytes, 'v') } }));
const LARGE = pb.WatchResponse.encode({ header: { revision: 2 }, watch_id: 0, events }).finish();
const SMALL = pb.WatchResponse.encode({ canceled: true }).finish();

/** Writes a large and a small message to a client that takes one part at a time. */
function writeBoth() {
	const seen = { texts: [] as string[], counted: 0 };
	const write = (text: string) => seen.texts.push(text) < 0;
	const sink = { message: write, part: write, end: () => write('end') };
	const track = (bytes, output) => {
		seen.counted += bytes;
		output.once('close', () => {
			seen.counted -= bytes;
		});
	};
	const writer = new ResponseWriter({ method, encoding: 'base64' }, { sink, pieces: sink, load: { track } });
	writer.message(LARGE);
	writer.message(SMALL);
	writer.end({ status: 0, message: '' });
	return { writer, seen };
}

test('gateway: large messages: later messages and the end wait for the last part', () => {
	const { writer, seen } = writeBoth();
	assert.equal(seen.texts.length, 1);
	while (!writer.resume());
	const [large, small] = [LARGE, SMALL].map((bytes) => `{"result":${messageToJson(method.response, bytes, 'base64')}}`);
	assert.ok(seen.texts.join('') === `${large}${small}end`);
	assert.equal(seen.counted, 0);
});

test('gateway: large messages: the queue counts against the memory budget until the client disconnects', () => {
	const { writer, seen } = writeBoth();
	const before = seen.counted;
	writer.discard();
	assert.deepEqual([before, seen.counted], [LARGE.length + SMALL.length, 0]);
});
