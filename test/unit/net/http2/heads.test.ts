import assert from 'node:assert/strict';
import { test } from 'node:test';
import { H2_CREDIT_MAX, H2_TINY_FRAMES_BURST } from '../../../../src/base/limits.ts';
import { FloodGuard } from '../../../../src/net/http2/flood-guard.ts';
import { makeField } from '../../../../src/net/http2/header-field.ts';
import { HpackDecoder } from '../../../../src/net/http2/hpack-decoder.ts';
import { changeSettings, PEER_SETTINGS_DEFAULT } from '../../../../src/net/http2/peer-settings.ts';
import { ReceiveWindow } from '../../../../src/net/http2/receive-window.ts';
import { areTrailers, readRequestHead } from '../../../../src/net/http2/request-head.ts';
import { RequestHeads } from '../../../../src/net/http2/request-heads.ts';
import { ResponseEncoder } from '../../../../src/net/http2/response-encoder.ts';

type Pair = readonly [name: string, value: string];

const GOOD: readonly Pair[] = [
	[':method', 'POST'],
	[':scheme', 'http'],
	[':path', '/a/b'],
	[':authority', 'http://host:2379'],
	['content-type', 'application/grpc'],
];

function head(...pairs: readonly Pair[]) {
	return readRequestHead(pairs.map(([name, value]) => makeField(name, value)));
}

function decoded(decoder: HpackDecoder, block: Uint8Array): string[] | undefined {
	return decoder.decode(block, 0, block.length)?.map(({ name, value }) => `${name}: ${value}`);
}

test('h2: heads: a gRPC request', () => {
	const { fields, ...found } = head(...GOOD, ['te', 'trailers'], ['grpc-timeout', '5S'], ['content-length', '12'], ['x', 'y']) ?? { fields: [] };
	const none = { origin: null, fetchSite: null, grpcEncoding: null, badBinary: null };
	const others = { authority: 'http://host:2379', contentLength: 12, grpcTimeout: '5S', ...none, bytes: 415 };
	const expected = { method: 'POST', path: '/a/b', contentType: 'application/grpc', ...others };
	assert.deepEqual([found, fields.length], [expected, 9]);
});

test('h2: heads: malformed requests', () => {
	const without = (name: string): readonly Pair[] => GOOD.filter(([each]) => each !== name);
	const cases: Readonly<Record<string, readonly Pair[]>> = {
		'no path': without(':path'),
		'an empty path': [...without(':path'), [':path', '']],
		'no method': without(':method'),
		'no scheme': without(':scheme'),
		'a pseudo field twice': [[':path', '/'], ...GOOD],
		'a pseudo field after others': [...GOOD, [':authority', 'x']],
		'an unknown pseudo field': [[':what', 'x'], ...GOOD],
		'a status': [[':status', '200'], ...GOOD],
		'capital letters': [...GOOD, ['X-Y', 'z']],
		'an empty name': [...GOOD, ['', 'z']],
		'a space in a name': [...GOOD, ['x y', 'z']],
		'a line break in a value': [...GOOD, ['x', 'a\nb']],
		'a NUL in a value': [...GOOD, ['x', 'a\0b']],
		'another control character in a value': [...GOOD, ['x', 'a\x01b']],
		'a DEL in a value': [...GOOD, ['x', 'a\x7fb']],
		connection: [...GOOD, ['connection', 'close']],
		'transfer-encoding': [...GOOD, ['transfer-encoding', 'chunked']],
		'te other than trailers': [...GOOD, ['te', 'gzip']],
		'a non-numeric length': [...GOOD, ['content-length', '1e3']],
	};
	assert.notEqual(head(...GOOD), null);
	for (const [what, pairs] of Object.entries(cases)) {
		assert.equal(head(...pairs), null, what);
	}
});

test('h2: heads: leading and trailing whitespace is trimmed from a value, and inner whitespace is kept', () => {
	const fields = head(...GOOD, ['token', ' \ta b\t '], ['empty', '  '])?.fields.slice(-2);
	assert.deepEqual(
		fields?.map(({ value }) => value),
		['a b', ''],
	);
});

test('h2: heads: the table size of a field includes its trimmed whitespace', () => {
	const decoder = new HpackDecoder();
	decoded(decoder, Buffer.concat([Buffer.of(0x40, 1), Buffer.from('x'), Buffer.of(3), Buffer.from(' a ')]));
	assert.equal(decoder.tableBytes, 1 + 3 + 32);
});

test('h2: heads: binary metadata is one or more base64 values, with or without padding', () => {
	for (const value of ['', 'YQ==', 'YQ', 'YWI', 'YWJj', 'YQ==,YWI, YWJj']) {
		assert.equal(head(...GOOD, ['x-bin', value])?.badBinary, null, value);
	}
	for (const value of ['Y', 'YWJjZ', 'YQ=', 'a b c', 'YW_j', 'YQ==,!']) {
		assert.equal(head(...GOOD, ['x-bin', value])?.badBinary?.value, value);
	}
});

test('h2: settings: if one frame shrinks and grows the header table, the smallest size applies', () => {
	const bytes = Buffer.from('000100000000000100001000', 'hex');
	assert.equal(changeSettings(PEER_SETTINGS_DEFAULT, bytes, 0, bytes.length).headerTableBytes, 0);
});

test('h2: heads: trailers have no pseudo fields', () => {
	assert.equal(areTrailers([makeField('a', 'b'), makeField('grpc-status', '0')]), true);
	assert.equal(areTrailers([makeField(':path', '/')]), false);
	assert.equal(areTrailers([makeField('A', 'b')]), false);
});

test('h2: heads: a header block is cached until the dynamic table changes', () => {
	const heads = new RequestHeads();
	const read = (hex: string) => {
		const bytes = Buffer.from(hex, 'hex');
		return heads.read(bytes, 0, bytes.length);
	};
	// POST, http, and :path /a with indexing. The second block refers to the path by index.
	const first = read('838644022f61');
	const second = read('8386be');
	assert.deepEqual(
		[first, second].map((each) => typeof each === 'object' && 'path' in each && each.path),
		['/a', '/a'],
	);
	assert.equal(read('8386be'), second);
	read('838644022f62');
	const third = read('8386be');
	assert.equal(typeof third === 'object' && 'path' in third && third.path, '/b');
});

test('h2: response: the decoder reads back what the encoder writes, from the first response on', () => {
	const encoder = new ResponseEncoder();
	const decoder = new HpackDecoder();
	const sizes: number[] = [];
	for (let i = 0; i < 3; i++) {
		const blocks = [encoder.head(), encoder.head(), encoder.okTrailers(), encoder.trailers(5, 'a%20b'), encoder.trailersOnly(415, 3, 'no')];
		sizes.push(blocks.slice(1, 3).reduce((sum, block) => sum + block.length, 0));
		assert.deepEqual(
			blocks.map((block) => decoded(decoder, block)),
			[
				[':status: 200', 'content-type: application/grpc'],
				[':status: 200', 'content-type: application/grpc'],
				['grpc-status: 0', 'grpc-message: '],
				['grpc-status: 5', 'grpc-message: a%20b'],
				[':status: 415', 'content-type: application/grpc', 'grpc-status: 3', 'grpc-message: no'],
			],
		);
	}
	assert.equal(sizes[2], 4, 'headers and trailers take four bytes once the table is warm');
});

test('h2: response: a smaller client table is confirmed by one size update', () => {
	for (const bytes of [0, 50, 147, 148, 200]) {
		const encoder = new ResponseEncoder();
		const decoder = new HpackDecoder();
		decoded(decoder, encoder.head());
		decoded(decoder, encoder.okTrailers());
		encoder.limitTable(bytes);
		const first = encoder.head();
		assert.deepEqual(decoded(decoder, first), [':status: 200', 'content-type: application/grpc']);
		assert(decoder.tableBytes <= bytes);
		assert((first[0] as number) >> 5 === 1, 'the size update comes first');
		assert.deepEqual(decoded(decoder, encoder.head()), [':status: 200', 'content-type: application/grpc']);
		assert.deepEqual(decoded(decoder, encoder.okTrailers()), ['grpc-status: 0', 'grpc-message: ']);
	}
});

test('h2: window: it is refilled when half is used, and cannot be exceeded', () => {
	const window = new ReceiveWindow(100);
	assert.deepEqual([window.take(49), window.refill(0)], [true, 0]);
	assert.deepEqual([window.take(1), window.refill(0)], [true, 50]);
	assert.deepEqual([window.take(100), window.take(1)], [true, false]);
});

test('h2: floods: a burst closes the connection, but the same frames over a longer time do not', () => {
	const burst = new FloodGuard();
	assert.throws(
		() => {
			for (let i = 0; i < 10_000; i++) {
				burst.reset();
			}
		},
		{ name: 'H2ConnectionError', code: 11, message: 'too_many_resets' },
	);
	const slow = new FloodGuard();
	for (let i = 0; i < 10_000; i++) {
		slow.now += 100;
		slow.reset();
		slow.control();
		slow.tinyFrame();
	}
});

test('h2: floods: pings with no response in between are strikes', () => {
	const guard = new FloodGuard();
	for (let i = 0; i < 100; i++) {
		guard.ping();
		guard.responseFrameSent();
	}
	guard.ping();
	guard.ping();
	guard.ping();
	assert.throws(() => guard.ping(), { name: 'H2ConnectionError', code: 11, message: 'too_many_pings' });
});

test('h2: floods: a tiny frame that gets a response is free, and the credit from responses is capped', () => {
	const guard = new FloodGuard();
	for (let i = 0; i < 10 * H2_TINY_FRAMES_BURST; i++) {
		guard.tinyFrame();
		guard.responseFrameSent();
	}
	for (let i = 0; i < 10 * H2_TINY_FRAMES_BURST; i++) {
		guard.responseFrameSent();
	}
	assert.throws(() => {
		for (let i = 0; i <= H2_TINY_FRAMES_BURST + H2_CREDIT_MAX; i++) {
			guard.tinyFrame();
		}
	}, /too_many_tiny_frames/);
});

test('h2: a slow upload gets a window update twice a second, which shows the client that the server is alive', () => {
	const window = new ReceiveWindow(2 ** 20);
	const increments = [0, 250, 500, 750, 1_000].map((now) => window.take(10_000) && window.refill(now));
	assert.deepEqual(increments, [0, 0, 30_000, 0, 20_000]);
});
