import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { HpackDecoder } from '../../../../../src/net/http2/hpack-decoder.ts';
import { GrpcMessageReader } from '../../../../../src/server/transport/http2/grpc-message-reader.ts';
import { frame } from '../../../../support/clients/grpc-client.ts';

test('http2: retained input: the header decoder does not keep the chunk that it has decoded', async () => {
	setFlagsFromString('--expose-gc');
	const decoder = new HpackDecoder();
	const chunk = new WeakRef(Uint8Array.of(0x82));
	decoder.decode(chunk.deref(), 0, 1);
	await setImmediate();
	runInNewContext('gc')();
	assert.equal(chunk.deref(), undefined);
	assert.equal(decoder.decode(Uint8Array.of(0x82), 0, 1)?.length, 1);
});

test('http2: retained input: freeing the buffers of a call leaves the messages that it has returned intact', () => {
	const sent = [1, 2, 3].map((byte) => Buffer.alloc(200_000, byte));
	const input = Buffer.concat(sent.map((message) => frame(message)));
	const reader = new GrpcMessageReader(2 ** 20);
	const received: Buffer[] = [];
	for (let at = 0; at < input.length; at += 16_384) {
		reader.push(input.subarray(at, at + 16_384));
		received.push(reader.take());
	}
	reader.discard();
	assert.deepEqual(
		received.filter((message) => message !== null).map((message) => Buffer.from(message)),
		sent,
	);
});
