import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getUint48, readUint32, readUint48, setUint48, UINT48_MAX, writeUint32, writeUint48 } from '../../../src/base/uint48.ts';
import fc from '../../support/fast-check.ts';

test('base: uint48: every 48-bit number round-trips', async () => {
	await fc.assert(
		fc.property(fc.integer({ min: 0, max: UINT48_MAX }), (value) => {
			const bytes = new Uint8Array(8);
			writeUint48(bytes, 1, value);
			assert.equal(readUint48(bytes, 1), value);
		}),
	);
});

test('base: uint48: the bytes sort in numeric order', async () => {
	await fc.assert(
		fc.property(fc.integer({ min: 0, max: UINT48_MAX }), fc.integer({ min: 0, max: UINT48_MAX }), (a, b) => {
			const [left, right] = [Buffer.alloc(6), Buffer.alloc(6)];
			writeUint48(left, 0, a);
			writeUint48(right, 0, b);
			assert.equal(Buffer.compare(left, right), Math.sign(a - b));
		}),
	);
});

test('base: uint48: a value above the maximum fails an assertion', () => {
	assert.throws(() => writeUint48(new Uint8Array(6), 0, UINT48_MAX + 1), /not a 48-bit number/);
});

test('base: uint32: a value with the high bit set is read as unsigned', () => {
	const bytes = new Uint8Array(4);
	writeUint32(bytes, 0, 0xffff_fffe);
	assert.equal(readUint32(bytes, 0), 0xffff_fffe);
});

test('base: uint48: a DataView writes and reads the same bytes', async () => {
	await fc.assert(
		fc.property(fc.oneof(fc.integer({ min: 0, max: UINT48_MAX }), fc.integer({ min: 2 ** 31 - 2, max: 2 ** 32 + 2 })), (value) => {
			const view = new DataView(new ArrayBuffer(8));
			setUint48(view, 1, value);
			assert.deepEqual([readUint48(new Uint8Array(view.buffer), 1), getUint48(view, 1)], [value, value]);
		}),
	);
});
