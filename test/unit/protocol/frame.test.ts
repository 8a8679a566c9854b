import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeFrame, encodeFrame } from '../../../src/protocol/frame.ts';
import type { AnyMessage, Kind } from '../../../src/protocol/routes.ts';
import { WIRE } from '../../../src/protocol/wire.ts';

/** A sample value for each field name, so that a message of any kind can be built from the wire table. */
const SAMPLES: Readonly<Record<string, unknown>> = {
	after: [[2, 0, true, new Uint8Array([1, 2, 3])]],
	result: { sent: { count: 3, bytesPerSecond: 1.5 }, members: [{ id: 'ab', unanswered: null, isUp: true, hour: { p50: 0.25 } }] },
	bytes: new Uint8Array([9, 8, 7]),
	clusterId: 'cdf818194e3a8c32',
	codes: [0, 7],
	data: new Uint8Array(300).fill(7),
	frames: [
		[2, 1, false, new Uint8Array([4])],
		[3, 0, true, new Uint8Array(0)],
	],
	kinds: [1, 0],
	mark: null,
	membership: { index: 1, voters: [1, 2, 3], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false },
	members: [{ slot: 1, id: '8e9e05c52164694d', urls: ['http://127.0.0.1:2380'], name: '', clientUrls: [], isLearner: false }],
	ok: true,
	path: '/tmp/x',
	payloads: [new Uint8Array([1]), new Uint8Array(0)],
	requestId: 3 * 2 ** 40 + 17,
	requestIds: [2 ** 40, 2 ** 40 + 1],
	resetTo: [7, 3],
	responses: [new Uint8Array([5]), new Uint8Array(0)],
	role: 'leader',
	runIndexes: [1, 5],
	runTerms: [1, 2],
	terms: [4, 4],
	truncateFrom: null,
};

function sample(kind: Kind): AnyMessage {
	const fields: readonly string[] = WIRE[kind].fields;
	return { kind, ...Object.fromEntries(fields.map((field) => [field, field in SAMPLES ? SAMPLES[field] : 42])) } as unknown as AnyMessage;
}

/** Byte fields may decode to any Uint8Array subclass, so compare their contents. */
function normalize(value: unknown): unknown {
	if (value instanceof Uint8Array) {
		return `bytes:${Buffer.from(value).toString('hex')}`;
	}
	if (Array.isArray(value)) {
		return value.map(normalize);
	}
	return typeof value === 'object' && value !== null ? Object.fromEntries(Object.entries(value).map(([k, v]) => [k, normalize(v)])) : value;
}

for (const kind of Object.keys(WIRE) as Kind[]) {
	test(`frame: ${kind}: survives a round trip`, () => {
		const message = sample(kind);
		assert.deepEqual(normalize(decodeFrame(new Uint8Array(encodeFrame([message])))), normalize([message]));
	});
}

test('frame: order: messages of one frame keep their order', () => {
	const messages = [sample('persisted'), sample('send'), sample('persisted'), sample('fetched')];
	assert.deepEqual(
		decodeFrame(encodeFrame(messages)).map(({ kind }) => kind),
		messages.map(({ kind }) => kind),
	);
});

test('frame: revision numbers: integers up to 2^53 - 1 survive as numbers', () => {
	const [message] = decodeFrame(encodeFrame([{ ...sample('read_granted'), index: Number.MAX_SAFE_INTEGER } as AnyMessage]));
	assert.equal((message as unknown as { index: number }).index, Number.MAX_SAFE_INTEGER);
});

test('frame: version: a frame of another version is rejected', () => {
	const frame = new Uint8Array(encodeFrame([sample('persisted')]));
	const at = frame.indexOf(1);
	frame[at] = 99;
	assert.throws(() => decodeFrame(frame), /version/);
});

test('frame: the encoder reuses one buffer', () => {
	const message = { kind: 'send', frames: [[2, 1, false, new Uint8Array(2 ** 20)]] } as unknown as AnyMessage;
	assert.equal(new Set(Array.from({ length: 200 }, () => encodeFrame([message]).buffer)).size, 1);
});
