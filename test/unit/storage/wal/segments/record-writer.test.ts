import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crc32 } from 'node:zlib';
import type { Index, Term } from '../../../../../src/base/brand.ts';
import { isIntact, RECORD_KIND, readHeader } from '../../../../../src/storage/wal/segments/record.ts';
import { RecordWriter } from '../../../../../src/storage/wal/segments/record-writer.ts';
import fc from '../../../../support/fast-check.ts';
import { batch } from '../../../../support/storage/log-fixtures.ts';

const SALT = 0x12345678;

test('WAL: record writer: the checksum of a record with large payloads covers all its bytes', async () => {
	const size = fc.oneof(fc.nat(100), fc.integer({ min: 65_000, max: 70_000 }));
	const batches = fc.array(fc.record({ first: fc.maxSafeNat().map((value) => value % 2 ** 47), sizes: fc.array(size, { maxLength: 4 }) }), {
		maxLength: 4,
	});
	const writer = new RecordWriter(SALT, crc32);
	await fc.assert(
		fc.property(batches, fc.nat(255), (all, seed) => {
			for (const { first, sizes } of all) {
				const payloads = sizes.map((bytes, i) => new Uint8Array(bytes).fill(seed + i));
				const entries = { first: first as Index, terms: sizes.map(() => 3 as Term), kinds: sizes.map(() => 1 as const), payloads };
				writer.addBatch({ ...batch({ first: 1, terms: [] }), entries });
			}
			const record = writer.seal({ generation: 1, sequence: 1, previous: 0, kind: RECORD_KIND.steps }).record;
			const header = readHeader(record, 0, SALT, crc32);
			assert.ok(header !== null && isIntact(record, 0, header, SALT, crc32));
			writer.clear();
		}),
		{ numRuns: 50 },
	);
});
