import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crc32 as crcOfZlib } from 'node:zlib';
import { bytesWithHeadRoom, takeHeadRoom } from '../../../src/base/head-room.ts';
import { crc32 } from '../../../src/disk/crc32.ts';

test('disk: crc32: the sum of bytes of any length, at any place and from any seed, is that of zlib', () => {
	const bytes = Uint8Array.from({ length: 100_000 }, (_, i) => (i * i) >>> 3);
	for (const length of [0, 1, 8_191, 8_192, 8_193, 65_537, 99_000]) {
		for (const seed of [0, 1, 0xffffffff]) {
			const part = bytes.subarray(length % 7, (length % 7) + length);
			assert.equal(crc32(part, seed), crcOfZlib(part, seed), `${length} bytes from ${seed}`);
		}
	}
});

test('disk: crc32: so is that of any part of a large command, whichever was summed up before', () => {
	const message = bytesWithHeadRoom(100_005, 5).subarray(5);
	message.set(Uint8Array.from(message, (_, i) => (i * i) >>> 3));
	const command = takeHeadRoom(message, 33).fill(7, 0, 33);
	for (const lo of [0, 33, 2_080, 2_081, 2_082, 50_000]) {
		for (const less of [0, 1, 2_047, 2_048, 2_049, 30_000]) {
			const part = command.subarray(lo, command.length - less);
			assert.equal(crc32(part, lo + less), crcOfZlib(part, lo + less), `from ${lo}, but for ${less}`);
		}
	}
});
