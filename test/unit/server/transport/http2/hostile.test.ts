/** Clients that violate or abuse HTTP/2 (RFC 9113). Each loses its own connection or stream, without affecting other clients. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { RpcMethod } from '../../../../../src/protocol/interfaces/rpc-engine.ts';
import { eventually } from '../../../../support/eventually.ts';
import fc from '../../../../support/fast-check.ts';
import {
	ACK,
	block,
	END_HEADERS,
	END_STREAM,
	field,
	frame,
	openRawServer,
	PADDED,
	RawCaller,
	type RawServer,
	setting,
	TYPE,
	uint32,
} from './raw-connection.ts';

const ECHO: RpcMethod = { shape: 'unary', handle: (bytes, call) => call.succeed(bytes) };
const NEVER: RpcMethod = { shape: 'unary', handle: () => {} };
const STREAM: RpcMethod = { shape: 'stream', open: () => ({ message: () => {}, halfClosed: () => {}, drained: () => {}, canceled: () => {} }) };

const OPEN = frame(TYPE.headers, END_HEADERS, 1, block('/echo'));

let server: RawServer;

before(async () => {
	server = await openRawServer({ '/echo': ECHO, '/never': NEVER, '/stream': STREAM });
});

after(() => server.close());

/**
 * Sends the frames on a new connection, and returns the code and text of its GOAWAY. The clock is stopped meanwhile, because a busy machine parses a
 * flood so slowly that it stays within the permitted rate.
 */
async function goawayAfter(...frames: readonly Buffer[]): Promise<string> {
	const [{ now }, stoppedAt] = [performance, performance.now()];
	performance.now = () => stoppedAt;
	try {
		const caller = RawCaller.open(server.port);
		caller.send(...frames);
		const reason = await caller.goaway();
		await caller.closed;
		return reason;
	} finally {
		performance.now = now;
	}
}

/** Returns the code with which stream 1 is reset, and asserts that the connection stays usable. */
async function resetCode(...frames: readonly Buffer[]): Promise<number | null> {
	const caller = RawCaller.open(server.port);
	caller.send(...frames);
	const code = await caller.reset(1);
	caller.call(101, '/echo', Buffer.from('still here'));
	assert.equal((await caller.response(101))?.subarray(5).toString(), 'still here');
	caller.socket.destroy();
	return code;
}

function repeat(count: number, make: (i: number) => Buffer): Buffer {
	return Buffer.concat(Array.from({ length: count }, (_, i) => make(i)));
}

test('h2 hostile: Rapid Reset: a flood of opened and reset streams closes the connection', async () => {
	const flood = repeat(3_000, (i) =>
		Buffer.concat([frame(TYPE.headers, END_HEADERS, 2 * i + 1, block('/never')), frame(TYPE.reset, 0, 2 * i + 1, uint32(8))]),
	);
	assert.equal(await goawayAfter(flood), '11 too_many_resets');
});

test('h2 hostile: Rapid Reset: streams that the server is forced to reset count too', async () => {
	const flood = repeat(3_000, (i) =>
		Buffer.concat([frame(TYPE.headers, END_HEADERS, 2 * i + 1, block('/never')), frame(TYPE.window, 0, 2 * i + 1, uint32(0))]),
	);
	assert.equal(await goawayAfter(flood), '11 too_many_resets');
});

test('h2 hostile: an endless header block closes the connection', async () => {
	const parts = repeat(100, () => frame(TYPE.continuation, 0, 1, field('a', 'b')));
	assert.equal(await goawayAfter(frame(TYPE.headers, 0, 1, block('/echo')), parts), '11 header_block_too_large');
	const large = repeat(70, () => frame(TYPE.continuation, 0, 1, Buffer.alloc(16_000)));
	assert.equal(await goawayAfter(frame(TYPE.headers, 0, 1, block('/echo')), large), '11 header_block_too_large');
});

/** Adds a 3,000-byte field to the dynamic table and references it 10,000 times. */
const BOMB = Buffer.concat([
	Buffer.concat([Buffer.of(0x40, 1), Buffer.from('x'), Buffer.of(0x7f, 0xb9, 0x16), Buffer.alloc(3_000, 'v')]),
	Buffer.alloc(10_000, 0xbe),
]);

test('h2 hostile: an HPACK bomb fails only its stream', async () => {
	const caller = RawCaller.open(server.port);
	caller.send(frame(TYPE.headers, END_HEADERS, 1, block('/echo', BOMB)));
	const end = await caller.waitForFrame(({ type, streamId }) => type === TYPE.headers && streamId === 1);
	assert.match(end?.payload.toString() ?? '', /grpc-status.8.*request metadata of \d+ bytes is too large/);
	caller.call(3, '/echo', Buffer.from('still here'));
	assert.equal((await caller.response(3))?.subarray(5).toString(), 'still here');
	caller.socket.destroy();
});

test('h2 hostile: repeated HPACK bombs close the connection', async () => {
	const bombs = repeat(50, (i) => frame(TYPE.headers, END_HEADERS, 2 * i + 1, block('/echo', BOMB)));
	assert.equal(await goawayAfter(bombs), '11 too_many_resets');
});

test('h2 hostile: Rapid Reset: a flood of complete requests that are reset closes the connection', async () => {
	const flood = repeat(30_000, (i) => {
		const id = 2 * i + 1;
		return Buffer.concat([
			frame(TYPE.headers, END_HEADERS, id, block('/never')),
			frame(TYPE.data, END_STREAM, id, Buffer.alloc(5)),
			frame(TYPE.reset, 0, id, uint32(8)),
		]);
	});
	assert.equal(await goawayAfter(flood), '11 too_many_resets');
});

test('h2 hostile: floods of SETTINGS, PING, PRIORITY, WINDOW_UPDATE, unknown and tiny DATA frames close the connection', async () => {
	assert.equal(await goawayAfter(repeat(2_000, () => frame(TYPE.settings, 0, 0))), '11 too_many_control_frames');
	assert.equal(await goawayAfter(repeat(2_000, () => frame(TYPE.settings, ACK, 0))), '11 too_many_control_frames');
	assert.equal(await goawayAfter(repeat(2_000, () => frame(TYPE.ping, 0, 0, Buffer.alloc(8)))), '11 too_many_pings');
	assert.equal(await goawayAfter(repeat(2_000, () => frame(TYPE.priority, 0, 1, Buffer.alloc(5)))), '11 too_many_control_frames');
	assert.equal(
		await goawayAfter(
			frame(TYPE.settings, 0, 0),
			repeat(2_000, () => frame(TYPE.window, 0, 0, uint32(1))),
		),
		'11 too_many_control_frames',
	);
	assert.equal(await goawayAfter(repeat(2_000, () => frame(0x77, 0, 0, Buffer.alloc(5)))), '11 too_many_control_frames');
	assert.equal(
		await goawayAfter(
			OPEN,
			repeat(30_000, () => frame(TYPE.data, 0, 1)),
		),
		'11 too_many_tiny_frames',
	);
});

test('h2 hostile: repeatedly resizing the windows of many streams closes the connection', async () => {
	const other = await openRawServer({ '/never': NEVER }, { maxConcurrentStreams: 4_000 });
	const caller = RawCaller.open(other.port);
	caller.send(repeat(4_000, (i) => frame(TYPE.headers, END_HEADERS, 2 * i + 1, block('/never'))));
	caller.send(repeat(90, (i) => frame(TYPE.settings, 0, 0, setting(4, 100 + i))));
	assert.equal(await caller.goaway(), '11 too_many_control_frames');
	await caller.closed;
	await other.close();
});

test('h2 hostile: a window that is granted byte by byte is used round-robin, and every stream completes', async () => {
	const other = await openRawServer({ '/echo': ECHO }, { maxConcurrentStreams: 1_000 });
	// The stream windows are large, but the connection has only its initial 65,535 bytes.
	const caller = RawCaller.open(other.port, setting(4, 2 ** 20));
	const message = Buffer.alloc(600, 'm');
	for (let i = 0; i < 200; i++) {
		caller.call(2 * i + 1, '/echo', message);
	}
	const sent = (): number => caller.frames.filter(({ type }) => type === TYPE.data).reduce((sum, { payload }) => sum + payload.length, 0);
	await eventually(() => sent() === 65_535, { what: 'the first window to be used up' });
	caller.send(repeat(1_000, () => frame(TYPE.window, 0, 0, uint32(1))));
	await eventually(() => sent() === 66_535, { what: 'the one-byte increments to be used up' });
	caller.send(frame(TYPE.window, 0, 0, uint32(2 ** 20)));
	for (let i = 0; i < 200; i++) {
		assert.equal((await caller.response(2 * i + 1))?.length, 605);
	}
	caller.socket.destroy();
	await other.close();
});

test('h2 hostile: each connection error has the right code', async () => {
	const data = frame(TYPE.data, 0, 1, Buffer.alloc(8));
	const cases: Readonly<Record<string, readonly [code: number, ...frames: Buffer[]]>> = {
		'data on a stream that is not open': [1, data],
		'data on stream 0': [1, frame(TYPE.data, 0, 0)],
		'a reset of a stream that is not open': [1, frame(TYPE.reset, 0, 1, uint32(8))],
		'a window of a stream that is not open': [1, frame(TYPE.window, 0, 1, uint32(8))],
		'a stream with an even id': [1, frame(TYPE.headers, END_HEADERS, 2, block('/echo'))],
		'a skipped stream ID': [5, frame(TYPE.headers, END_HEADERS, 5, block('/never')), frame(TYPE.headers, END_HEADERS, 3, block('/never'))],
		'a header block that is interrupted': [1, frame(TYPE.headers, 0, 1, block('/echo')), frame(TYPE.ping, 0, 0, Buffer.alloc(8))],
		'CONTINUATION without HEADERS': [1, frame(TYPE.continuation, END_HEADERS, 1)],
		'padding longer than the frame': [1, OPEN, frame(TYPE.data, PADDED, 1, Buffer.of(5, 0, 0))],
		'a push': [1, frame(TYPE.push, END_HEADERS, 1, uint32(2))],
		'settings on a stream': [1, frame(TYPE.settings, 0, 1)],
		'truncated settings': [6, frame(TYPE.settings, 0, 0, Buffer.alloc(5))],
		'a SETTINGS ACK with a payload': [6, frame(TYPE.settings, ACK, 0, setting(4, 1))],
		'a ping of the wrong length': [6, frame(TYPE.ping, 0, 0, Buffer.alloc(7))],
		'a ping on a stream': [1, frame(TYPE.ping, 0, 1, Buffer.alloc(8))],
		'a reset of the wrong length': [6, OPEN, frame(TYPE.reset, 0, 1, Buffer.alloc(5))],
		'a window update of 0': [1, frame(TYPE.window, 0, 0, uint32(0))],
		'a window overflow': [3, frame(TYPE.window, 0, 0, uint32(2 ** 31 - 1))],
		'a stream window made too large by settings': [
			3,
			OPEN,
			frame(TYPE.window, 0, 1, uint32(2 ** 31 - 65_536)),
			frame(TYPE.settings, 0, 0, setting(4, 65_536)),
		],
		'an oversized frame': [6, OPEN, frame(TYPE.data, 0, 1, Buffer.alloc(16_385))],
		'a header block that is not HPACK': [9, frame(TYPE.headers, END_HEADERS, 1, Buffer.of(0x80))],
	};
	for (const [what, [code, ...frames]] of Object.entries(cases)) {
		assert.equal((await goawayAfter(...frames)).split(' ')[0], String(code), what);
	}
});

test('h2 hostile: each stream error resets only its stream, with the right code', async () => {
	const cases: Readonly<Record<string, readonly [code: number, ...frames: Buffer[]]>> = {
		'a request without a path': [1, frame(TYPE.headers, END_HEADERS, 1, Buffer.of(0x83, 0x86))],
		'capital letters in a name': [1, frame(TYPE.headers, END_HEADERS, 1, block('/echo', field('X', 'y')))],
		'a window update of 0': [1, OPEN, frame(TYPE.window, 0, 1, uint32(0))],
		'a window overflow': [3, OPEN, frame(TYPE.window, 0, 1, uint32(2 ** 31 - 1))],
		'headers in the middle': [1, OPEN, frame(TYPE.headers, END_HEADERS, 1, field('a', 'b'))],
		'data after the end': [5, frame(TYPE.headers, END_HEADERS | END_STREAM, 1, block('/stream')), frame(TYPE.data, 0, 1, Buffer.alloc(100))],
		'less data than content-length': [
			1,
			frame(TYPE.headers, END_HEADERS, 1, block('/echo', field('content-length', '9'))),
			frame(TYPE.data, END_STREAM, 1, Buffer.alloc(5)),
		],
	};
	for (const [what, [code, ...frames]] of Object.entries(cases)) {
		assert.equal(await resetCode(...frames), code, what);
	}
});

test('h2 hostile: streams above the limit get REFUSED_STREAM, which is safe to retry', async () => {
	const caller = RawCaller.open(server.port);
	caller.send(repeat(101, (i) => frame(TYPE.headers, END_HEADERS, 2 * i + 1, block('/never'))));
	assert.equal(await caller.reset(201), 7);
	caller.socket.destroy();
});

test('h2 hostile: a client that does not read gets backpressure, and its buffered output is bounded', async () => {
	const response = new Uint8Array(100_000);
	const other = await openRawServer(
		{ '/large': { shape: 'unary', handle: (_bytes, call) => call.succeed(response) } },
		{ maxConcurrentStreams: 1_000 },
	);
	const caller = RawCaller.open(other.port, setting(4, 2 ** 31 - 1));
	caller.send(frame(TYPE.window, 0, 0, uint32(2 ** 30)));
	caller.socket.pause();
	for (let i = 0; i < 900; i++) {
		caller.call(2 * i + 1, '/large', Buffer.from('x'));
	}
	await eventually(() => other.engine.load.sessions === 1, { what: 'the connection' });
	caller.socket.resume();
	assert.equal((await caller.response(1))?.length, 100_005);
	const last = await caller.waitForFrame((each) => each.streamId === 1_799 && (each.flags & END_STREAM) !== 0 && each.type === TYPE.headers);
	assert.notEqual(last, null);
	caller.socket.destroy();
	await other.close();
});

test('h2 hostile: the engine survives arbitrary frames and releases the connection', async () => {
	const someFrame = fc
		.record({ type: fc.nat(10), flags: fc.nat(63), streamId: fc.constantFrom(0, 1, 3, 5), payload: fc.uint8Array({ maxLength: 40 }) })
		.map(({ type, flags, streamId, payload }) => frame(type, flags, streamId, payload));
	const opened = fc.constantFrom(1, 3, 5).map((id) => frame(TYPE.headers, END_HEADERS, id, block('/echo')));
	await fc.assert(
		fc.property(fc.array(fc.oneof(someFrame, opened), { maxLength: 12 }), async (frames) => {
			const caller = RawCaller.open(server.port);
			caller.send(...frames);
			caller.socket.end();
			await caller.closed;
		}),
		{ numRuns: 300 },
	);
	await eventually(() => server.engine.load.sessions === 0, { what: 'the end of every connection' });
	assert.deepEqual(server.engine.load, { sessions: 0, reading: 0, timed: 0, bufferedBytes: 0 });
});
