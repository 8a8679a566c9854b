/** Tests where responses end their DATA frames. Some clients decode only one message for each frame. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FrameWriter } from '../../../../../src/net/http2/frame-writer.ts';
import { ResponseEncoder } from '../../../../../src/net/http2/response-encoder.ts';
import { H2HttpResponse } from '../../../../../src/server/transport/http2/http-response.ts';
import { H2Response } from '../../../../../src/server/transport/http2/response.ts';
import { TYPE } from '../../../../support/clients/h2-bytes.ts';

const OPEN_WINDOW = 2 ** 30;

/** Writes as much as the stream's window allows, and returns the lengths of the DATA frames. */
function frameLengths(response: H2Response | H2HttpResponse): number[] {
	const link = { writer: new FrameWriter(), encoder: new ResponseEncoder(), window: OPEN_WINDOW };
	while (response.bytes > 0 && response.window > 0) {
		response.write(link);
	}
	const bytes = Buffer.from(link.writer.take());
	const lengths: number[] = [];
	for (let at = 0; at < bytes.length; at += 9 + bytes.readUIntBE(at, 3)) {
		if (bytes[at + 3] === TYPE.data) {
			lengths.push(bytes.readUIntBE(at, 3));
		}
	}
	return lengths;
}

function responseOf(sizes: readonly number[], window = OPEN_WINDOW): H2Response {
	const response = new H2Response(1, window, false, null);
	for (const size of sizes) {
		response.push(new Uint8Array(size));
	}
	return response;
}

test('h2 data frames: each gRPC message that fits into a frame has exactly one', () => {
	assert.deepEqual(frameLengths(responseOf([10, 0, 9_000, 9_000, 9_000])), [15, 5, 9_005, 9_005, 9_005]);
});

test('h2 data frames: the last frame of a large message holds nothing of the next message', () => {
	assert.deepEqual(frameLengths(responseOf([16_384, 10])), [16_384, 5, 15]);
});

test('h2 data frames: a message that flow control has split still ends its frame', () => {
	const response = responseOf([10, 10, 10], 18);
	const first = frameLengths(response);
	response.window = OPEN_WINDOW;
	assert.deepEqual([...first, ...frameLengths(response)], [15, 3, 12, 15]);
});

test('h2 data frames: the parts of one message share a frame', () => {
	const response = responseOf([]);
	response.pushParts([new Uint8Array(10), new Uint8Array(20)], 30);
	assert.deepEqual(frameLengths(response), [35]);
});

test('h2 data frames: the chunks of an HTTP response do not share a frame', () => {
	const response = new H2HttpResponse(1, OPEN_WINDOW);
	response.begin(200, []);
	for (const size of [10, 16_390, 20]) {
		response.push(new Uint8Array(size));
	}
	assert.deepEqual(frameLengths(response), [10, 16_384, 6, 20]);
});
