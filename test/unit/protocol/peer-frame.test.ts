import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crc32 } from 'node:zlib';
import {
	encodePeerFrame,
	PEER_FRAME_BODY_BYTES_MAX,
	PEER_FRAME_HEADER_BYTES,
	PeerFrameReader,
	writeFrameHeader,
} from '../../../src/protocol/peer-frame.ts';
import fc from '../../support/fast-check.ts';

const bodies = fc.array(fc.uint8Array({ maxLength: 300 }), { maxLength: 12 });
const cuts = fc.array(fc.nat(), { maxLength: 20 });

function stream(parts: readonly Uint8Array[]): Uint8Array {
	return Buffer.concat(parts.map((part) => encodePeerFrame(part, crc32)));
}

test('protocol: peer frame: a stream is read back correctly however it is chunked', async () => {
	await fc.assert(
		fc.property(bodies, cuts, (sent, draws) => {
			const bytes = stream(sent);
			const offsets = [0, ...draws.map((draw) => draw % (bytes.length + 1)), bytes.length].sort((a, b) => a - b);
			const reader = new PeerFrameReader(crc32);
			const read: Uint8Array[] = [];
			for (const [at, offset] of offsets.slice(1).entries()) {
				const result = reader.push(bytes.subarray(offsets[at], offset));
				assert.ok(result.ok);
				read.push(...result.bodies);
			}
			assert.deepEqual(
				read.map((body) => [...body]),
				sent.map((body) => [...body]),
			);
			assert.equal(reader.heldBytes, 0);
		}),
	);
});

test('protocol: peer frame: frames can arrive one byte at a time', () => {
	const reader = new PeerFrameReader(crc32);
	const read: number[][] = [];
	for (const byte of stream([Uint8Array.of(1, 2, 3), new Uint8Array(0), Uint8Array.of(4)])) {
		const result = reader.push(Uint8Array.of(byte));
		assert.ok(result.ok);
		read.push(...result.bodies.map((body) => [...body]));
	}
	assert.deepEqual(read, [[1, 2, 3], [], [4]]);
});

test('protocol: peer frame: a flipped bit is detected, or leaves the frame incomplete', async () => {
	const body = Uint8Array.from({ length: 40 }, (_, i) => i);
	await fc.assert(
		fc.property(fc.nat({ max: (PEER_FRAME_HEADER_BYTES + 40) * 8 - 1 }), (bit) => {
			const bytes = stream([body]);
			bytes[bit >> 3] = (bytes[bit >> 3] ?? 0) ^ (1 << (bit & 7));
			const result = new PeerFrameReader(crc32).push(bytes);
			assert.ok(!result.ok || result.bodies.length === 0);
		}),
	);
});

test('protocol: peer frame: a returned body is not overwritten by later frames', () => {
	const bytes = stream([Uint8Array.of(7, 7), Uint8Array.of(8, 8), Uint8Array.of(9, 9)]);
	const reader = new PeerFrameReader(crc32);
	const bodies: Uint8Array[] = [];
	for (let at = 0; at < bytes.length; at += 5) {
		const result = reader.push(bytes.slice(at, at + 5));
		assert.ok(result.ok);
		bodies.push(...result.bodies);
	}
	assert.deepEqual(
		bodies.map((body) => body.join()),
		['7,7', '8,8', '9,9'],
	);
});

test('protocol: peer frame: a length above the limit is rejected from the header alone', () => {
	const header = new Uint8Array(PEER_FRAME_HEADER_BYTES);
	writeFrameHeader(header, new Uint8Array(0), crc32);
	new DataView(header.buffer).setUint32(0, PEER_FRAME_BODY_BYTES_MAX + 1);
	assert.deepEqual(new PeerFrameReader(crc32).push(header), { ok: false, fault: 'too_long' });
});

test('protocol: peer frame: a large length allocates no memory until its bytes arrive', () => {
	const header = new Uint8Array(PEER_FRAME_HEADER_BYTES);
	writeFrameHeader(header, new Uint8Array(0), crc32);
	new DataView(header.buffer).setUint32(0, PEER_FRAME_BODY_BYTES_MAX);
	const before = process.memoryUsage().arrayBuffers;
	const readers = Array.from({ length: 64 }, () => new PeerFrameReader(crc32));
	for (const reader of readers) {
		reader.push(header);
		assert.equal(reader.heldBytes, PEER_FRAME_HEADER_BYTES);
	}
	assert.ok(process.memoryUsage().arrayBuffers - before < PEER_FRAME_BODY_BYTES_MAX);
});

test('protocol: peer frame: another version is rejected', () => {
	const bytes = stream([Uint8Array.of(1)]);
	bytes[4] = 2;
	assert.deepEqual(new PeerFrameReader(crc32).push(bytes), { ok: false, fault: 'bad_mark' });
});

test('protocol: peer frame: nothing is read after a fault', () => {
	const reader = new PeerFrameReader(crc32);
	reader.push(Buffer.from('GET / HTTP/1.1\r\n\r\n'));
	assert.deepEqual(reader.push(stream([Uint8Array.of(1)])), { ok: false, fault: 'bad_mark' });
});
