import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../../../src/base/random.ts';
import { BlockWriter } from '../../../../../src/storage/wal/segments/block-writer.ts';
import { testSeed } from '../../../../support/seed.ts';

/** Stands for the records of a segment's previous use. */
const OLD = 0xff;

/** Two segments in memory, with a list of the reads and writes. */
function openSegments(blockBytes: number, segmentBytes: number) {
	const contents = [0, 1].map(() => Buffer.alloc(segmentBytes, OLD));
	const contentsOf = (id: number): Buffer => contents[id] as Buffer;
	const reads: { readonly at: number; readonly end: number }[] = [];
	const writes: typeof reads = [];
	const writer = new BlockWriter(blockBytes, {
		read: (id, at, into) => {
			reads.push({ at, end: at + into.length });
			contentsOf(id).copy(into, 0, at);
		},
		write: (id, at, bytes) => {
			writes.push({ at, end: at + bytes.length });
			contentsOf(id).set(bytes, at);
		},
	});
	const write = (id: number, at: number, bytes: Uint8Array): void => writer.write({ id, bytes: segmentBytes }, at, bytes);
	return { contentsOf, reads, writes, write };
}

for (const blockBytes of [4_096, 16_384, 65_536]) {
	test(`WAL: block writer: appends of any size write whole blocks of ${blockBytes} bytes, end with zeros, and read nothing`, () => {
		const random = new SeededRandom(testSeed());
		const segmentBytes = 2 ** 21;
		const { contentsOf, reads, writes, write } = openSegments(blockBytes, segmentBytes);
		const expected = Buffer.alloc(segmentBytes, OLD);
		for (let at = 0; at < segmentBytes / 2;) {
			const length = 1 + random.below(random.below(20) === 0 ? 600_000 : 6_000);
			const record = Uint8Array.from({ length }, () => random.below(256));
			write(0, at, record);
			expected.set(record, at);
			expected.fill(0, at + length, Math.ceil((at + length) / blockBytes) * blockBytes);
			assert.ok(contentsOf(0).equals(expected), `after ${length} bytes at offset ${at}`);
			at += Math.ceil(length / 64) * 64;
		}
		const partialWrites = writes.filter(({ at, end }) => at % blockBytes !== 0 || end % blockBytes !== 0);
		assert.deepEqual({ reads, partialWrites }, { reads: [], partialWrites: [] });
	});
}

test('WAL: block writer: the first write after a restart keeps the earlier records of its block', () => {
	const { contentsOf, write } = openSegments(4, 12);
	write(0, 6, Uint8Array.of(1));
	assert.deepEqual([...contentsOf(0)], [OLD, OLD, OLD, OLD, OLD, OLD, 1, 0, OLD, OLD, OLD, OLD]);
});

test('WAL: block writer: the last block of one segment is not copied into another', () => {
	const { contentsOf, write } = openSegments(4, 4);
	write(0, 0, Uint8Array.of(1, 2));
	write(1, 2, Uint8Array.of(3));
	assert.deepEqual([...contentsOf(1)], [OLD, OLD, 3, 0]);
});

test('WAL: block writer: the zeros stop at the end of a segment that is not a multiple of the block size', () => {
	const { writes, write } = openSegments(65_536, 69_632);
	write(0, 0, new Uint8Array(65_600));
	assert.deepEqual(writes, [{ at: 0, end: 69_632 }]);
});
