/** Watch responses are split into fragments, however their bytes arrive. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { framed } from '../../../../src/clients/library/connection.ts';
import { etcdserverpb as pb } from '../../../../src/protocol/etcdpb/generated/messages.js';
import { FRAGMENT_BYTES, fragmentsOf } from '../../../../src/services/migration/watch-fragments.ts';

/** The sizes of the values in each response. */
const RESPONSES = [[], [1], Array(3_000).fill(60), [], [3 * FRAGMENT_BYTES], [5, FRAGMENT_BYTES, 7, FRAGMENT_BYTES - 20, 9], [2]];

function encode(sizes: readonly number[]): Uint8Array {
	return framed(pb.WatchResponse.encode({ events: sizes.map((size) => ({ kv: { value: Buffer.alloc(size) } })) }).finish());
}

async function* chunksOf(bytes: Uint8Array, chunkBytes: number) {
	for (let at = 0; at < bytes.length; at += chunkBytes) {
		yield bytes.subarray(at, at + chunkBytes);
	}
}

for (const chunkBytes of [7, 16_384, 2 ** 24]) {
	test(`watch fragments: chunks of ${chunkBytes} bytes yield every event, and the end of every response`, async () => {
		const found: number[][] = [[]];
		for await (const { events, fragment } of fragmentsOf(chunksOf(Buffer.concat(RESPONSES.map(encode)), chunkBytes))) {
			found.at(-1).push(...events.map(({ kv }) => kv.value.length));
			found.push(...(fragment ? [] : [[]]));
		}
		assert.deepEqual(found, [...RESPONSES, []]);
	});
}

test('watch fragments: events are yielded before their response is complete', async () => {
	const marks = [];
	for await (const { fragment } of fragmentsOf(chunksOf(encode(Array(10).fill(FRAGMENT_BYTES)).subarray(0, -1), 16_384))) {
		marks.push(fragment);
	}
	assert.deepEqual(marks, Array(9).fill(true));
});
