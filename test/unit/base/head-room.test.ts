/** A large request on its way from frames into a command. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ANONYMOUS } from '../../../src/auth/identity.ts';
import { GrpcMessageReader } from '../../../src/front/http2/grpc-message-reader.ts';
import { COMMAND_KIND, encodeCommand } from '../../../src/protocol/command.ts';
import { frame } from '../../support/grpc-client.ts';

const FRAME_BYTES = 16_384;

const numbered = (size, from) => Uint8Array.from({ length: size }, (_, i) => from + i * 7 + (i >> 8));

/** As one call's frames bring them. */
function received(...messages) {
	const reader = new GrpcMessageReader(2 ** 22);
	const all = Buffer.concat(messages.map(frame));
	const taken = [];
	for (let at = 0; at < all.length; at += FRAME_BYTES) {
		reader.push(all.subarray(at, at + FRAME_BYTES));
		for (let next = reader.take(); next !== null; next = reader.take()) {
			taken.push(next);
		}
	}
	return taken;
}

function commandOf(body, requestId, user = '') {
	return encodeCommand({ kind: COMMAND_KIND.put, origin: { slot: 1, boot: 2, requestId }, term: 0, who: { ...ANONYMOUS, user }, body });
}

test('head room: a large request becomes a command where it lies', () => {
	const sent = numbered(500_000, 0);
	const [request] = received(sent);
	const command = commandOf(request, 1, 'alice');
	assert.equal(command.buffer, request.buffer);
	assert.deepEqual(command, commandOf(sent, 1, 'alice'));
});

test('head room: a request that is proposed again leaves its first command as it was', () => {
	const sent = numbered(500_000, 0);
	const [request] = received(sent);
	assert.deepEqual([commandOf(request, 1), commandOf(request, 2)], [commandOf(sent, 1), commandOf(sent, 2)]);
});

test('head room: a name that is longer than the room is in the command all the same', () => {
	const sent = numbered(500_000, 0);
	const name = 'n'.repeat(300);
	assert.deepEqual(commandOf(received(sent)[0], 1, name), commandOf(sent, 1, name));
});

test('head room: no command is written over the message before it', () => {
	const sent = [100, 70_000, 66_000, 66_000, 200_000, 65_536].map(numbered);
	const requests = received(...sent);
	for (const request of requests.toReversed()) {
		commandOf(request, 1);
	}
	assert.deepEqual(
		requests.map((each) => Uint8Array.from(each)),
		sent,
	);
});
