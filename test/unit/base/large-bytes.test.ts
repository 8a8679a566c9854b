import assert from 'node:assert/strict';
import { test } from 'node:test';
import { largeBytes, releaseBytes } from '../../../src/base/large-bytes.ts';

test('releaseBytes: an array with its own buffer is freed', () => {
	const bytes = largeBytes(100);
	releaseBytes(bytes);
	assert.equal(bytes.buffer.byteLength, 0);
});

test('releaseBytes: a part of a shared buffer is left alone', () => {
	const bytes = largeBytes(100);
	releaseBytes(bytes.subarray(1));
	assert.equal(bytes.length, 100);
});
