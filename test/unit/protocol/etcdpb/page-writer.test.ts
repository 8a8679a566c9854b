import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PageWriter } from '../../../../src/protocol/etcdpb/page-writer.ts';
import { ProtoWriter } from '../../../../src/protocol/etcdpb/proto-writer.ts';
import fc from '../../../support/fast-check.ts';

const BLOCK_BYTES = 64 * 2 ** 10;
const size = fc.oneof(
	fc.integer({ min: 1, max: 8 }),
	fc.integer({ min: BLOCK_BYTES - 12, max: BLOCK_BYTES }),
	fc.integer({ min: 1, max: 3 * BLOCK_BYTES }),
);

test('rpc: page writer: the pieces of each page encode its key-values as field 2, regardless of block boundaries and later writes', async () => {
	await fc.assert(
		fc.property(fc.array(fc.array(size, { maxLength: 4 }), { maxLength: 4 }), (pages) => {
			const writer = new PageWriter();
			const reference = new ProtoWriter();
			let count = 0;
			const written = pages.map((sizes) => {
				for (const bytes of sizes) {
					const kv = Buffer.alloc(bytes, `key-value ${count++}`);
					writer.field(0x12, kv);
					reference.message(0x12, kv);
					kv.fill(0);
				}
				return { pieces: writer.take().pieces, expected: reference.take() };
			});
			return written.every(({ pieces, expected }) => pieces.every(({ length }) => length > 0) && Buffer.concat(pieces).equals(expected));
		}),
		{ numRuns: 200 },
	);
});

test('rpc: page writer: recycling a response reuses its whole blocks, and changes no other response', () => {
	const writer = new PageWriter();
	const respond = (fill: number) => {
		writer.field(0x12, new Uint8Array(3 * BLOCK_BYTES).fill(fill));
		return writer.take();
	};
	const [before, sent, after] = [respond(1), respond(2), respond(3)];
	const expected = Buffer.concat([...before.pieces, ...after.pieces]);
	sent.recycle();
	const reused = respond(4).pieces.filter((piece) => sent.pieces.some(({ buffer }) => buffer === piece.buffer));
	assert.deepEqual([reused.length, Buffer.concat([...before.pieces, ...after.pieces]).equals(expected)], [2, true]);
});

test('rpc: page writer: recycling frees the blocks beyond the pool, and keeps the next page', () => {
	const writer = new PageWriter();
	writer.field(0x12, new Uint8Array(16 * 2 ** 20));
	const large = writer.take();
	writer.field(0x12, Uint8Array.of(7));
	const [next] = writer.take().pieces;
	large.recycle();
	assert.ok(large.pieces.reduce((bytes, piece) => bytes + piece.length, 0) < 9 * 2 ** 20);
	assert.deepEqual([...next], [0x12, 1, 7]);
});
