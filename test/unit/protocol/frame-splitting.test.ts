import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ACTOR_FRAME_RESPONSE_BYTES } from '../../../src/base/limits.ts';
import { splitIntoFrames } from '../../../src/protocol/frame-splitting.ts';

const HALF = new Uint8Array(ACTOR_FRAME_RESPONSE_BYTES / 2);
const responses = [HALF, HALF, HALF];

test('frames: large results are split, and only the last part reports the term', () => {
	const frames = splitIntoFrames([{ kind: 'settled', term: 7, requestIds: [1, 2, 3], codes: [4, 5, 6], responses }]);
	const shown = frames.map(([{ term, requestIds, codes }]) => `term ${term}: ${requestIds} with ${codes}`);
	assert.deepEqual(shown, ['term 0: 1,2 with 4,5', 'term 7: 3 with 6']);
});

test('frames: watch responses and pages are split in order', () => {
	const page = (stream: number) => ({ kind: 'watch_page', stream, events: HALF });
	const frames = splitIntoFrames([{ kind: 'watch_responses', streams: [[1], [2], [3]], responses }, page(4), page(5)]);
	assert.deepEqual(
		frames.map((messages) => messages.flatMap(({ stream, streams }) => stream ?? streams.flat())),
		[[1, 2], [3, 4], [5]],
	);
});
