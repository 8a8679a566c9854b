/** Attacks with HTTP/2 frames and gRPC messages: floods, HPACK bombs, empty frames, unread responses, and thousands of watchers. */
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { ACK, block, END_HEADERS, END_STREAM, field, frame, PREFACE, setting, TYPE, uint32 } from '../clients/h2-bytes.ts';
import { type Attack, attack, repeat } from './attack.ts';

const MEBIBYTE = 2 ** 20;
const RANGE = '/etcdserverpb.KV/Range';
const PUT = '/etcdserverpb.KV/Put';
const WATCH = '/etcdserverpb.Watch/Watch';
const STREAMS_PER_BATCH = 200;
const WATCHERS_PER_BATCH = 200;

/** Returns the connection preface, followed by a SETTINGS frame with this payload and a SETTINGS ack. */
function open(settings: Buffer = Buffer.alloc(0)): Buffer {
	return Buffer.concat([PREFACE, frame(TYPE.settings, 0, 0, settings), frame(TYPE.settings, ACK, 0)]);
}

function head(streamId: number, path: string, ...more: readonly Buffer[]): Buffer {
	return frame(TYPE.headers, END_HEADERS, streamId, block(path, ...more));
}

function message(bytes: Uint8Array): Buffer {
	return Buffer.concat([Buffer.of(0), uint32(bytes.length), bytes]);
}

function http2Attack(fields: Pick<Attack, 'threat' | 'connections'> & Partial<Attack>): Attack {
	return attack({ hello: () => open(), ...fields });
}

/** Returns the ID of stream `i` in batch `n`. */
function streamOf(n: number, i: number): number {
	return 2 * (n * STREAMS_PER_BATCH + i) + 1;
}

/** A range request for all the large keys that the test has written. */
const LARGE_RANGE = message(pb.RangeRequest.encode({ key: Buffer.from('large/'), range_end: Buffer.from('large0') }).finish());
const HALF_PUT = Buffer.concat([Buffer.of(0), uint32(1.5 * MEBIBYTE), Buffer.alloc(16_000)]);
const BOMB = Buffer.concat([Buffer.of(0x40, 1), Buffer.from('x'), Buffer.of(0x7f, 0xb9, 0x16), Buffer.alloc(3_000, 'v'), Buffer.alloc(10_000, 0xbe)]);

function create(watchId: number): Buffer {
	const key = Buffer.from(`watched/${watchId}`);
	return message(pb.WatchRequest.encode({ create_request: { key, watch_id: watchId as never } }).finish());
}

function cancel(watchId: number): Buffer {
	return message(pb.WatchRequest.encode({ cancel_request: { watch_id: watchId as never } }).finish());
}

/** Splits the bytes into as many DATA frames as needed. */
function data(streamId: number, bytes: Buffer): Buffer {
	const parts: Buffer[] = [];
	for (let at = 0; at < bytes.length; at += 16_000) {
		parts.push(frame(TYPE.data, 0, streamId, bytes.subarray(at, at + 16_000)));
	}
	return Buffer.concat(parts);
}

export const HTTP2_ATTACKS: Readonly<Record<string, Attack>> = {
	'rapid reset': http2Attack({
		threat: 'T8',
		connections: 20,
		more: (n) => repeat(STREAMS_PER_BATCH, (i) => Buffer.concat([head(streamOf(n, i), RANGE), frame(TYPE.reset, 0, streamOf(n, i), uint32(8))])),
	}),
	'provoked stream resets': http2Attack({
		threat: 'T8',
		connections: 20,
		more: (n) => repeat(STREAMS_PER_BATCH, (i) => Buffer.concat([head(streamOf(n, i), RANGE), frame(TYPE.window, 0, streamOf(n, i), uint32(0))])),
	}),
	'CONTINUATION flood': http2Attack({
		threat: 'T9',
		connections: 20,
		hello: () => Buffer.concat([open(), frame(TYPE.headers, 0, 1, block(RANGE))]),
		more: () => repeat(100, () => frame(TYPE.continuation, 0, 1, field('a', 'b'))),
	}),
	'SETTINGS flood': http2Attack({
		threat: 'T10',
		connections: 20,
		more: () => repeat(500, (i) => frame(TYPE.settings, 0, 0, setting(4, 1_000 + i))),
	}),
	'PING flood': http2Attack({ threat: 'T10', connections: 20, more: () => repeat(500, () => frame(TYPE.ping, 0, 0, Buffer.alloc(8))) }),
	'HPACK bombs': http2Attack({
		threat: 'T10',
		connections: 20,
		more: (n) => repeat(10, (i) => head(2 * (n * 10 + i) + 1, RANGE, BOMB)),
	}),
	'empty DATA frames': http2Attack({
		threat: 'T10',
		connections: 20,
		hello: () => Buffer.concat([open(), head(1, PUT)]),
		more: () => repeat(1_000, () => frame(TYPE.data, 0, 1)),
	}),
	'one-byte window updates': http2Attack({
		threat: 'T10',
		connections: 10,
		hello: () =>
			Buffer.concat([
				open(setting(4, 2 ** 30)),
				repeat(10, (i) => Buffer.concat([head(2 * i + 1, RANGE), frame(TYPE.data, END_STREAM, 2 * i + 1, LARGE_RANGE)])),
			]),
		more: () => repeat(500, () => frame(TYPE.window, 0, 0, uint32(1))),
	}),
	'large unread responses': http2Attack({
		threat: 'T10',
		connections: 100,
		readsResponses: false,
		hello: () =>
			Buffer.concat([
				open(setting(4, 2 ** 30)),
				frame(TYPE.window, 0, 0, uint32(2 ** 30)),
				repeat(10, (i) => Buffer.concat([head(2 * i + 1, RANGE), frame(TYPE.data, END_STREAM, 2 * i + 1, LARGE_RANGE)])),
			]),
	}),
	'requests that never end': http2Attack({
		threat: 'T11',
		connections: 100,
		hello: () => Buffer.concat([open(), repeat(50, (i) => Buffer.concat([head(2 * i + 1, PUT), frame(TYPE.data, 0, 2 * i + 1, HALF_PUT)]))]),
		// The server buffers at most 256 MiB of incomplete requests.
		growthMaxBytes: 512 * MEBIBYTE,
	}),
	'watchers created and canceled': http2Attack({
		threat: 'T12',
		connections: 4,
		hello: () => Buffer.concat([open(setting(4, 2 ** 30)), frame(TYPE.window, 0, 0, uint32(2 ** 30)), head(1, WATCH)]),
		more: (n) => {
			const ids = Array.from({ length: WATCHERS_PER_BATCH }, (_, i) => n * WATCHERS_PER_BATCH + i + 1);
			return data(1, Buffer.concat([...ids.map(create), ...ids.map(cancel)]));
		},
	}),
	'watchers that are never canceled': http2Attack({
		threat: 'T12',
		connections: 4,
		hello: () => Buffer.concat([open(setting(4, 2 ** 30)), frame(TYPE.window, 0, 0, uint32(2 ** 30)), head(1, WATCH)]),
		more: (n) =>
			data(
				1,
				repeat(WATCHERS_PER_BATCH, (i) => create(n * WATCHERS_PER_BATCH + i + 1)),
			),
		// The server allows at most 65,536 watchers per stream.
		growthMaxBytes: 512 * MEBIBYTE,
	}),
};
