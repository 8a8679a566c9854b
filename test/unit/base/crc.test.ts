import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crc32 as zlibCrc32 } from 'node:zlib';
import { crc32, crc32OfView, useNativeCrc32 } from '../../../src/base/crc32.ts';
import { crc32c } from '../../../src/base/crc32c.ts';
import fc from '../../support/fast-check.ts';

test('base: crc32: matches zlib, continued from any seed', async () => {
	await fc.assert(
		fc.property(fc.uint8Array({ maxLength: 50 }), fc.uint8Array({ maxLength: 50 }), (a, b) => {
			assert.equal(crc32(b, crc32(a)), zlibCrc32(Buffer.concat([a, b])));
		}),
	);
});

test('base: crc32: a range has the same checksum as a copy of it', () => {
	const bytes = Uint8Array.from({ length: 40 }, (_, i) => i * 7);
	assert.equal(crc32(bytes, 0, 3, 29), zlibCrc32(bytes.slice(3, 29)));
});

test('base: crc32c: matches the standard check value', () => {
	assert.equal(crc32c(new TextEncoder().encode('123456789')), 0xe3069283);
});

test('base: crc32c: two chained parts have the checksum of the whole', () => {
	const bytes = Uint8Array.from({ length: 40 }, (_, i) => i * 11);
	assert.equal(crc32c(bytes.subarray(13), crc32c(bytes.subarray(0, 13))), crc32c(bytes));
});

test('base: crc32: a native implementation handles long inputs, for any range and seed', () => {
	const bytes = Uint8Array.from({ length: 2_000 }, (_, i) => (i * 7) & 0xff);
	const parts = [
		[0, 2_000],
		[3, 1_999],
		[0, 255],
		[1, 257],
	] as const;
	const before = parts.map(([lo, hi]) => crc32(bytes, 12_345, lo, hi));
	let calls = 0;
	useNativeCrc32((part, seed) => {
		calls++;
		return zlibCrc32(part, seed);
	});
	assert.deepEqual(
		parts.map(([lo, hi]) => crc32(bytes, 12_345, lo, hi)),
		before,
	);
	assert.equal(calls, 3);
});

test('base: crc32: the DataView variant matches zlib as a signed number, for any range', async () => {
	await fc.assert(
		fc.property(fc.uint8Array({ maxLength: 60, size: 'max' }), fc.nat(9), fc.nat(9), fc.nat(2 ** 32 - 1), (part, lo, trailing, seed) => {
			const bytes = Uint8Array.of(...new Uint8Array(lo).fill(1), ...part, ...new Uint8Array(trailing).fill(2));
			assert.equal(crc32OfView(new DataView(bytes.buffer), seed, lo, lo + part.length), zlibCrc32(Buffer.from(part), seed) | 0);
		}),
	);
});
