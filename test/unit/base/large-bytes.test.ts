import assert from 'node:assert/strict';
import { test } from 'node:test';
import { freeBytes, largeBytes } from '../../../src/base/large-bytes.ts';

test('freeBytes: an array with its own buffer is freed', () => {
	const bytes = largeBytes(100);
	freeBytes(bytes);
	assert.equal(bytes.buffer.byteLength, 0);
});

test('freeBytes: a part of a shared buffer is left alone', () => {
	const bytes = largeBytes(100);
	freeBytes(bytes.subarray(1));
	assert.equal(bytes.length, 100);
});
