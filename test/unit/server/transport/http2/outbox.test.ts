/** Tests how http2/outbox.ts batches the writes of one connection, with a fake socket that accepts everything. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { H2_SOCKET_BYTES_LIST, H2_SOCKET_BYTES_MAX } from '../../../../../src/base/limits.ts';
import { FrameWriter } from '../../../../../src/net/http2/frame-writer.ts';
import { H2Outbox } from '../../../../../src/server/transport/http2/outbox.ts';
import { H2Response } from '../../../../../src/server/transport/http2/response.ts';
import { unlimitedPools } from '../../../../support/fakes/idle-ports.ts';

function makeOutbox() {
	const writes: number[] = [];
	const socket = {
		destroyed: false,
		writable: true,
		writableLength: 0,
		writableNeedDrain: false,
		on: () => {},
		isPaused: () => false,
		write: (bytes: Uint8Array) => writes.push(bytes.length),
	};
	const scheduled = { now: 0, later: 0, waitForQueueLength: 0, heavy: 0 };
	const outbox = new H2Outbox({
		pool: unlimitedPools().output,
		socket: socket as never,
		writer: new FrameWriter(),
		flushScheduler: {
			add: () => scheduled.now++,
			addLater: () => scheduled.later++,
			addHeavy: () => scheduled.heavy++,
			addQueued: () => scheduled.waitForQueueLength++,
		},
		listener: { wrote: () => {}, sent: () => {}, emptied: () => {} },
	});
	/** Returns a call with one message of the given size. */
	const callOf = (streamId: number, bytes: number, isHeavy = false) => {
		const response = new H2Response(streamId, 2 ** 30, false, null);
		response.push(new Uint8Array(bytes));
		response.finish(null);
		outbox.unsentChanged(isHeavy ? 0 : response.bytes);
		return { response, written: () => {}, isRequestRead: true, isHeavy } as never;
	};
	return { outbox, socket, writes, scheduled, callOf };
}

test('h2 outbox: a large response yields to other connections between writes, even if the socket would accept more', () => {
	const { outbox, writes, scheduled, callOf } = makeOutbox();
	outbox.grow(2 ** 30);
	outbox.enqueue(callOf(1, 4 * H2_SOCKET_BYTES_MAX));
	assert.deepEqual(scheduled, { now: 1, later: 0, waitForQueueLength: 0, heavy: 0 });
	outbox.flush();
	assert.deepEqual(scheduled, { now: 1, later: 1, waitForQueueLength: 0, heavy: 0 });
	assert.ok((writes[0] ?? 0) < 2 * H2_SOCKET_BYTES_MAX, `${writes[0]} bytes at once`);
	while (outbox.unsent > 0) {
		outbox.flush();
	}
	assert.equal(scheduled.now, 1);
});

test('h2 outbox: a heavy response is written only in heavy time slices, not with other output', () => {
	const { outbox, writes, scheduled, callOf } = makeOutbox();
	outbox.grow(2 ** 30);
	outbox.enqueue(callOf(1, 4 * H2_SOCKET_BYTES_MAX, true));
	outbox.flush();
	outbox.enqueue(callOf(3, 10));
	outbox.flush();
	assert.deepEqual([scheduled.heavy, writes.map((bytes) => bytes < 100)], [1, [true]]);
});

test('h2 outbox: a heavy response schedules its next time slice during the current one, until it is sent', () => {
	const { outbox, writes, scheduled, callOf } = makeOutbox();
	outbox.grow(2 ** 30);
	const call = callOf(1, 4 * H2_SOCKET_BYTES_MAX, true);
	outbox.enqueue(call);
	while (writes.length < scheduled.heavy) {
		outbox.flushHeavy();
	}
	assert.deepEqual([call.response.bytes, outbox.unsent, scheduled.later, writes.length > 1], [0, 0, 0, true]);
});

test('h2 outbox: a heavy response fills a blocked socket up to a limit, and continues after it drains', () => {
	const { outbox, socket, writes, scheduled, callOf } = makeOutbox();
	socket.write = (bytes) => {
		socket.writableLength += bytes.length;
		socket.writableNeedDrain = true;
		return writes.push(bytes.length);
	};
	outbox.grow(2 ** 30);
	outbox.enqueue(callOf(1, 2 * H2_SOCKET_BYTES_LIST, true));
	while (writes.length < scheduled.heavy) {
		outbox.flushHeavy();
	}
	assert.equal(Math.floor(socket.writableLength / H2_SOCKET_BYTES_MAX), H2_SOCKET_BYTES_LIST / H2_SOCKET_BYTES_MAX);
	Object.assign(socket, { writableLength: 0, writableNeedDrain: false });
	outbox.flush();
	assert.equal(scheduled.heavy, writes.length + 1);
});

test('h2 outbox: messages that arrive while the connection is queued are sent in one write', () => {
	const { outbox, writes, scheduled, callOf } = makeOutbox();
	outbox.enqueueBatched(callOf(1, 10));
	outbox.enqueueBatched(callOf(3, 10));
	outbox.flushQueued();
	assert.deepEqual([scheduled, writes.length, outbox.unsent], [{ now: 0, later: 0, waitForQueueLength: 1, heavy: 0 }, 1, 0]);
});

for (const windowBytes of [2 ** 10, 2 ** 14, 2 ** 15, 2 ** 16]) {
	test(`h2 outbox: a heavy response shares window updates of ${windowBytes} bytes with output that could use them up`, () => {
		const { outbox, callOf } = makeOutbox();
		const bytes = 2 ** 22;
		const updates = 20;
		const calls = [callOf(1, bytes), callOf(3, bytes, true)];
		for (const call of calls) {
			outbox.enqueue(call);
		}
		outbox.flush();
		const before = calls.map(({ response }) => response.bytes);
		for (let i = 0; i < updates; i++) {
			outbox.flushHeavy();
			outbox.grow(windowBytes);
			outbox.flush();
		}
		const shares = calls.map(({ response }, i) => (before[i] - response.bytes) / (updates * windowBytes));
		assert.ok(Math.min(...shares) > 1 / 3, `the shares are ${shares}`);
	});
}
