import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crc32 } from 'node:zlib';
import type { Index, Term } from '../../../../../src/base/brand.ts';
import type { EntryKind } from '../../../../../src/raft/state.ts';
import { encodeEntry } from '../../../../../src/storage/wal/layout.ts';
import type { LogBatch } from '../../../../../src/storage/wal/log-store.ts';
import { RECORD_HEADER_BYTES, RECORD_KIND } from '../../../../../src/storage/wal/segments/record.ts';
import { RecordWriter } from '../../../../../src/storage/wal/segments/record-writer.ts';
import { decodeSteps, type WalStep } from '../../../../../src/storage/wal/segments/steps.ts';
import fc from '../../../../support/fast-check.ts';
import { batch, point } from '../../../../support/storage/log-fixtures.ts';

const number = fc.maxSafeNat().map((value) => value % 2 ** 47);
const anyPoint = fc.option(fc.record({ index: number, term: number }).map(({ index, term }) => point(index, term)));
const anyBatch: fc.Arbitrary<LogBatch> = fc
	.record({
		resetTo: anyPoint,
		truncateFrom: fc.option(number.map((index) => index as Index)),
		mark: anyPoint,
		state: fc.record({ term: number, vote: fc.nat(100), commit: number }),
		first: number,
		entries: fc.array(fc.record({ term: number, kind: fc.constantFrom(0 as const, 1 as const, 2 as const), payload: fc.uint8Array() }), {
			maxLength: 6,
		}),
	})
	.map(({ resetTo, truncateFrom, mark, state, first, entries }) => ({
		resetTo,
		truncateFrom,
		mark,
		hardState: batch(state).hardState,
		entries: {
			first: first as Index,
			terms: entries.map(({ term }) => term as Term),
			kinds: entries.map(({ kind }) => kind),
			payloads: entries.map(({ payload }) => payload),
		},
	}));
const anyWork = fc.array(fc.oneof(anyBatch, number), { maxLength: 5 });

/** Encodes batches and compactions. Returns the body, and the steps with the entry offsets that the writer reported. */
function written(work: readonly (LogBatch | number)[]): { readonly body: Uint8Array; readonly steps: WalStep[] } {
	const writer = new RecordWriter(1, crc32);
	const steps = work.map((each): WalStep => {
		if (typeof each === 'number') {
			writer.addCompaction(each as Index);
			return { kind: 'compact', upTo: each as Index };
		}
		return { kind: 'batch', batch: each, entriesAt: writer.addBatch(each) };
	});
	const record = writer.seal({ generation: 1, sequence: 1, previous: 0, kind: RECORD_KIND.steps }).record;
	return { body: record.slice(RECORD_HEADER_BYTES), steps };
}

/** Adds each entry's LMDB record to the step. */
function withRecords(step: WalStep): WalStep {
	if (step.kind === 'compact') {
		return step;
	}
	const { first, terms, kinds, payloads } = step.batch.entries;
	const records = payloads.map((payload, i) =>
		encodeEntry((first + i) as Index, { term: terms[i] as Term, kind: kinds[i] as EntryKind, payload }, crc32),
	);
	return { ...step, batch: { ...step.batch, entries: { ...step.batch.entries, records } } };
}

test("WAL: steps: they survive a round trip, and include each entry's LMDB record", async () => {
	await fc.assert(
		fc.property(anyWork, (work) => {
			const { body, steps } = written(work);
			assert.deepEqual(decodeSteps(body), steps.map(withRecords));
		}),
	);
});

test('WAL: steps: each entry is at the offset that the writer reports', () => {
	const one = batch({ first: 7, terms: [3], label: 'here ' });
	const { body, steps } = written([one]);
	const at = steps[0]?.kind === 'batch' ? steps[0].entriesAt + 4 : 0;
	assert.deepEqual(body.subarray(at), encodeEntry(7 as Index, { term: 3 as Term, kind: 1, payload: one.entries.payloads[0] as Uint8Array }, crc32));
});

test('WAL: steps: decoding arbitrary bytes never throws', async () => {
	await fc.assert(fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => decodeSteps(bytes) === null || bytes.length >= 0));
});

test('WAL: steps: a body truncated within a step decodes to null', () => {
	const { body } = written([batch({ first: 1, terms: [1, 1], mark: point(9, 1) })]);
	for (let size = 1; size < body.length; size++) {
		assert.equal(decodeSteps(body.subarray(0, size)), null, `${size} bytes`);
	}
});

test('WAL: steps: decoding a body with any byte changed never throws', async () => {
	await fc.assert(
		fc.property(anyWork, fc.nat(), fc.integer({ min: 1, max: 255 }), (work, at, change) => {
			const { body } = written(work);
			if (body.length > 0) {
				body[at % body.length] = (body[at % body.length] as number) ^ change;
			}
			decodeSteps(body);
		}),
	);
});
