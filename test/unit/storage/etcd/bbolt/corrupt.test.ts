/** Tests invalid and corrupt bbolt files: each is rejected with an error that names the page, and every traversal terminates. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FatalError } from '../../../../../src/base/exit-codes.ts';
import { encodeMetaPage, PAGE_BYTES } from '../../../../../src/storage/etcd/bbolt/format.ts';
import fc from '../../../../support/fast-check.ts';
import { openBbolt, readBbolt, writeBbolt } from '../../../../support/from-etcd/bbolt-memory.ts';

const RUNS = 400;
const encoder = new TextEncoder();
const FIRST_LEAF = 2;

function sampleFile(): Buffer {
	const pairs = Array.from({ length: 1_000 }, (_, i) => [encoder.encode(String(i).padStart(6, '0')), new Uint8Array(50).fill(i)] as const);
	return Buffer.from(
		writeBbolt([
			['key', pairs],
			['meta', pairs.slice(0, 3)],
		]),
	);
}

function errorOf(file: Buffer): string {
	try {
		readBbolt(file);
	} catch (error) {
		assert.ok(error instanceof FatalError && error.reason === 'snapshot_unusable', String(error));
		return error.message;
	}
	return '';
}

/** Returns the offset of the sample's first branch page, which is the root of its "key" bucket. */
function branchAt(file: Buffer): number {
	for (let at = FIRST_LEAF * PAGE_BYTES; ; at += PAGE_BYTES) {
		if (file.readUInt16LE(at + 8) === 1) {
			return at;
		}
	}
}

test('bbolt: hostile: a file without a meta page is rejected', () => {
	assert.match(errorOf(Buffer.alloc(0)), /pages 0 and 1/);
	assert.match(errorOf(Buffer.alloc(3 * PAGE_BYTES)), /pages 0 and 1/);
});

test('bbolt: hostile: if one meta page is corrupt, the other is used', () => {
	for (const page of [0, 1]) {
		const file = sampleFile();
		file.fill(0xee, page * PAGE_BYTES + 20, page * PAGE_BYTES + 60);
		assert.equal(errorOf(file), '');
	}
});

test('bbolt: hostile: the error for a truncated file names the first missing page', () => {
	const file = sampleFile();
	assert.match(errorOf(file.subarray(0, 6 * PAGE_BYTES + 100)), /^page 6: the file is truncated: it has \d+ bytes/);
});

test('bbolt: hostile: a page that is its own child is rejected', () => {
	const file = sampleFile();
	const at = branchAt(file);
	file.writeBigUInt64LE(BigInt(at / PAGE_BYTES), at + 16 + 8);
	assert.match(errorOf(file), /^page \d+: referenced twice by the tree/);
});

test('bbolt: hostile: a reference to a page beyond the end is rejected', () => {
	const file = sampleFile();
	const at = branchAt(file);
	file.writeBigUInt64LE(2n ** 60n, at + 16 + 8);
	assert.match(errorOf(file), /referenced by the tree, but outside the valid range 2 to/);
});

test('bbolt: hostile: overflow pages beyond the end are rejected before they are read', () => {
	const file = sampleFile();
	file.writeUInt32LE(0xffff_ffff, FIRST_LEAF * PAGE_BYTES + 12);
	assert.match(errorOf(file), /^page 2: 4294967295 overflow pages/);
});

test('bbolt: hostile: an element that points outside its page is rejected', () => {
	const file = sampleFile();
	file.writeUInt32LE(0x7fff_ffff, FIRST_LEAF * PAGE_BYTES + 16 + 8);
	assert.match(errorOf(file), /^page 2: element 0 spans bytes/);
});

test('bbolt: hostile: out-of-order keys are rejected', () => {
	const file = sampleFile();
	const first = file.readUInt32LE(FIRST_LEAF * PAGE_BYTES + 16 + 4) + 16;
	file.write('999999', FIRST_LEAF * PAGE_BYTES + first, 'latin1');
	assert.match(errorOf(file), /^page 2: key \d+ is out of order/);
});

test('bbolt: hostile: a tree page that is neither branch nor leaf is rejected', () => {
	const file = sampleFile();
	file.writeUInt16LE(0x10, FIRST_LEAF * PAGE_BYTES + 8);
	assert.match(errorOf(file), /^page 2: expected a branch or leaf page/);
});

test('bbolt: hostile: meta pages with impossible values are rejected', () => {
	const meta = { pageBytes: PAGE_BYTES, root: 3, freelist: 2, pages: 4, transactionId: 0 };
	for (const broken of [
		{ ...meta, pageBytes: 1_000 },
		{ ...meta, pages: 2 ** 40 },
		{ ...meta, root: 2 ** 45 },
		{ ...meta, root: 0 },
	]) {
		const file = Buffer.alloc(4 * PAGE_BYTES);
		file.set(encodeMetaPage(broken).subarray(0, 80), 0);
		assert.match(errorOf(file), /page/);
	}
});

test('bbolt: hostile: random corruption either goes undetected or fails with snapshot_unusable', async () => {
	const sample = sampleFile();
	const change = fc.tuple(fc.nat(sample.length - 1), fc.nat(255));
	await fc.assert(
		fc.property(fc.array(change, { minLength: 1, maxLength: 6 }), (changes) => {
			const file = Buffer.from(sample);
			for (const [at, byte] of changes) {
				file[at] = byte;
			}
			errorOf(file);
		}),
		{ numRuns: RUNS },
	);
});

test('bbolt: hostile: a file truncated at any offset is rejected', async () => {
	const sample = sampleFile();
	await fc.assert(
		fc.property(fc.nat(sample.length - 1), (size) => assert.notEqual(errorOf(sample.subarray(0, size)), '')),
		{ numRuns: RUNS },
	);
});

test('bbolt: reader: lists the buckets of a file', () => {
	assert.deepEqual(openBbolt(sampleFile()).bucketNames, ['key', 'meta']);
});
