/** Large messages of several streams are reassembled from interleaved frames. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../../../src/base/random.ts';
import { eventually } from '../../../../support/eventually.ts';
import { testSeed } from '../../../../support/seed.ts';
import { framed } from '../client-raw.ts';
import { block, END_HEADERS, END_STREAM, frame, openRawServer, RawCaller, TYPE } from './raw-connection.ts';

const STREAMS = 12;

/** Builds a message of 32-bit words. The first is `number`, and no other message shares any of them. */
function message(number, words) {
	return Buffer.from(Uint32Array.from({ length: words }, (_, at) => at * 2 ** 12 + number).buffer);
}

/** Returns the frames of large and small calls and streams, interleaved in runs of random length. */
function mixedFrames(random, sent) {
	const frames = [];
	const bodies = Array.from({ length: STREAMS }, (_, i) => {
		const isStream = i % 3 === 0;
		const messages = Array.from({ length: isStream ? 3 : 1 }, () => {
			sent.push(message(sent.length, 1 + random.below(random.below(3) === 0 ? 50 : 100_000)));
			return framed(sent.at(-1));
		});
		frames.push(frame(TYPE.headers, END_HEADERS, 2 * i + 1, block(isStream ? '/stream' : '/call')));
		return { streamId: 2 * i + 1, rest: Buffer.concat(messages) };
	});
	for (let left = bodies; left.length > 0; left = left.filter(({ rest }) => rest.length > 0)) {
		const body = left[random.below(left.length)];
		for (let run = 1 + random.below(12); run > 0 && body.rest.length > 0; run--) {
			const bytes = random.below(4) === 0 ? 1_000 + random.below(15_000) : 16_384;
			frames.push(frame(TYPE.data, bytes >= body.rest.length ? END_STREAM : 0, body.streamId, body.rest.subarray(0, bytes)));
			body.rest = body.rest.subarray(bytes);
		}
	}
	return frames;
}

for (const milliseconds of [0, 3]) {
	test(`h2 large requests: messages from two connections arrive intact if each takes ${milliseconds} ms to serve`, async (t) => {
		const kept = [];
		// When the time slice ends, the remainder of the chunk is parsed later.
		const keep = (bytes) => {
			kept.push(bytes);
			Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, milliseconds);
		};
		const server = await openRawServer({
			'/call': { shape: 'unary', handle: keep },
			'/stream': { shape: 'stream', open: () => ({ message: keep, halfClosed() {}, drained() {}, canceled() {} }) },
		});
		t.after(() => server.close());
		const random = new SeededRandom(testSeed());
		const sent = [];
		for (let round = 0; round < 3; round++) {
			RawCaller.open(server.port).send(...mixedFrames(random, sent));
			RawCaller.open(server.port).send(...mixedFrames(random, sent));
			await eventually(() => kept.length === sent.length, { what: 'all messages' });
		}
		const numbers = kept.map((bytes) => sent.findIndex((each) => each.equals(bytes)));
		assert.deepEqual(
			numbers.toSorted((a, b) => a - b),
			[...sent.keys()],
		);
	});
}

test('h2 large requests: the window of a new connection does not depend on the other connections', async (t) => {
	const server = await openRawServer({}, { bufferedBytesMax: 3 * 2 ** 16 });
	t.after(() => server.close());
	const windows = [];
	for (let count = 0; count < 4; count++) {
		const update = await RawCaller.open(server.port).waitForFrame(({ type }) => type === TYPE.window);
		windows.push(65_535 + update.payload.readUInt32BE(0));
	}
	assert.deepEqual(windows, Array(4).fill(16 * 2 ** 20));
});
