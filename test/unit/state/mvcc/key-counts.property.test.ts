import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReadView } from '../../../../src/base/engine.ts';
import { TREE } from '../../../../src/base/store-trees.ts';
import { isStillReadable } from '../../../../src/state/mvcc/compaction.ts';
import { KeyCounts } from '../../../../src/state/mvcc/key-counts.ts';
import type { Operation, RangeOperation } from '../../../../src/state/mvcc/operations.ts';
import { beginRange } from '../../../../src/state/mvcc/range.ts';
import { RangeReader } from '../../../../src/state/mvcc/range-reader.ts';
import fc from '../../../support/fast-check.ts';
import { ALL_KEYS } from './all-keys.ts';
import { deleteRange, put, range, TEST_KEY_LIMIT, txn } from './arbitraries.ts';
import { Subject } from './subject.ts';

const RUNS = Number(process.env['RUNS'] ?? 200);

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const BLANK_PUT = { kind: 'put', lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false } as const;
const ALL: RangeOperation = { ...ALL_KEYS, keysOnly: true, countOnly: true };

const step = fc.oneof(
	{ weight: 6, arbitrary: fc.oneof({ weight: 5, arbitrary: put }, { weight: 2, arbitrary: deleteRange }, txn) },
	{ weight: 1, arbitrary: fc.record({ kind: fc.constant('compact' as const), back: fc.nat({ max: 4 }) }) },
	{ weight: 1, arbitrary: fc.record({ kind: fc.constant('sweep' as const), budget: fc.integer({ min: 1, max: 3 }) }) },
	{
		weight: 6,
		arbitrary: fc.record({
			kind: fc.constant('ask' as const),
			operation: fc.oneof(range, fc.constant(ALL)),
			back: fc.nat({ max: 5 }),
			cost: fc.integer({ min: 1, max: 8 }),
			between: fc.array(put, { maxLength: 2 }),
		}),
	},
);
type Step = typeof step extends fc.Arbitrary<infer T> ? T : never;

/** Returns the count and `more`, read in pages with writes between them. Returns null if the revision is or becomes unreadable. */
function countInPages(
	subject: Subject,
	counts: KeyCounts,
	request: Extract<Step, { kind: 'ask' }>,
	operation: RangeOperation,
): readonly unknown[] | null {
	const begun = beginRange(operation, subject.state(), subject.latest);
	if (!(begun instanceof RangeReader)) {
		return null;
	}
	const reading = new RangeReader(operation, { revision: begun.revision, changes: 0 }, subject.latest, counts, 1);
	const page = (): boolean => subject.engine.read((view) => reading.step(view, request.cost, () => {}));
	for (let pages = 0; !page(); pages++) {
		assert.ok(pages < 1_000, 'the count does not terminate');
		if (pages < request.between.length) {
			subject.raw(request.between[pages] as Operation);
		}
		if (!isStillReadable(subject.state(), reading.revision)) {
			return null;
		}
	}
	return [reading.count, reading.more];
}

test('mvcc: key counts: match a full scan at any revision, whatever happens between two counts', async () => {
	const options = fc.record({
		spanKeys: fc.integer({ min: 1, max: 3 }),
		spansMax: fc.constantFrom(3, 100),
		changeBytesMax: fc.constantFrom(300, 10_000),
		edgeBytesMax: fc.constantFrom(3, 100),
	});
	await fc.assert(
		fc.property(fc.array(step, { maxLength: 60, size: 'max' }), options, fc.constantFrom(TEST_KEY_LIMIT, 1_890), (steps, each, keyLimit) => {
			const subject = new Subject(keyLimit);
			const counts = new KeyCounts(each);
			for (const one of steps) {
				if (one.kind === 'compact') {
					subject.compact(subject.state().revision - one.back);
				} else if (one.kind === 'sweep') {
					subject.sweep(one.budget);
				} else if (one.kind !== 'ask') {
					subject.raw(one);
				} else {
					const operation = { ...one.operation, revision: Math.max(0, subject.state().revision - one.back) };
					const whole = subject.raw(operation);
					const counted = countInPages(subject, counts, one, operation);
					if (counted !== null) {
						assert.ok(whole.kind === 'range');
						assert.deepEqual(counted, [whole.count, whole.more]);
					}
				}
			}
		}),
		{ numRuns: RUNS },
	);
});

test('mvcc: key counts: a second count scans few keys, even after creations and deletions', () => {
	const subject = new Subject();
	for (let i = 0; i < 20_000; i++) {
		subject.raw({ ...BLANK_PUT, key: bytes(`k${10_000_000 + i}`), value: bytes('v') });
	}
	const counts = new KeyCounts();
	assert.deepEqual(countAll(subject, counts), { count: 20_000, scanned: 20_000 });
	subject.raw({ kind: 'delete_range', key: bytes('k10005000'), rangeEnd: bytes('k10005100'), prevKv: false });
	subject.raw({ ...BLANK_PUT, key: bytes('k100070001'), value: bytes('v') });
	const { count, scanned } = countAll(subject, counts);
	assert.equal(count, 19_901);
	assert.ok(scanned < 2_500, `${scanned} keys scanned`);
});

test('mvcc: key counts: a range that is counted repeatedly is not scanned, not even its tail', () => {
	const subject = new Subject();
	for (let i = 0; i < 3_000; i++) {
		subject.raw({ ...BLANK_PUT, key: bytes(`k${10_000 + i}`), value: bytes('v') });
	}
	const counts = new KeyCounts();
	const prefix = { key: bytes('k'), rangeEnd: bytes('l') };
	countAll(subject, counts, prefix);
	countAll(subject, counts, prefix);
	// The first key is scanned before the cache is used.
	assert.deepEqual(countAll(subject, counts, prefix), { count: 3_000, scanned: 1 });
});

test('mvcc: key counts: a count at a revision before the first count also scans few keys', () => {
	const subject = new Subject();
	for (let i = 0; i < 20_000; i++) {
		subject.raw({ ...BLANK_PUT, key: bytes(`k${10_000_000 + i}`), value: bytes('v') });
	}
	const { revision } = subject.state();
	subject.raw({ kind: 'delete_range', key: bytes('k10005000'), rangeEnd: bytes('k10005100'), prevKv: false });
	const counts = new KeyCounts();
	assert.equal(countAll(subject, counts).count, 19_900);
	const { count, scanned } = countAll(subject, counts, { revision });
	assert.equal(count, 20_000);
	assert.ok(scanned < 2_500, `${scanned} keys scanned`);
});

test('mvcc: key counts: keys are recounted if a compaction has dropped the history needed to catch up', () => {
	const subject = new Subject();
	for (let i = 0; i < 3_000; i++) {
		subject.raw({ ...BLANK_PUT, key: bytes(`k${10_000 + i}`), value: bytes('v') });
	}
	const counts = new KeyCounts();
	assert.equal(countAll(subject, counts).count, 3_000);
	subject.raw({ kind: 'delete_range', key: bytes('k11500'), rangeEnd: bytes('k11600'), prevKv: false });
	subject.raw({ ...BLANK_PUT, key: bytes('k'), value: bytes('v') });
	subject.compact(subject.state().revision);
	while (subject.sweep(100)) {}
	assert.equal(countAll(subject, counts).count, 2_901);
});

function countAll(subject: Subject, counts: KeyCounts, changes: Partial<RangeOperation> = {}): { readonly count: number; readonly scanned: number } {
	const reading = beginRange({ ...ALL, ...changes }, subject.state(), subject.latest, counts);
	assert.ok(reading instanceof RangeReader);
	let scanned = 0;
	const counting = (view: ReadView): ReadView => ({
		get: (tree, key) => view.get(tree, key),
		scanBack: (tree, lo, hi, visit) => view.scanBack(tree, lo, hi, visit),
		scan: (tree, lo, hi, visit) =>
			view.scan(tree, lo, hi, (key, value) => {
				scanned += tree === TREE.latest ? 1 : 0;
				return visit(key, value);
			}),
	});
	while (!subject.engine.read((view) => reading.step(counting(view), 2_000, () => {}))) {}
	return { count: reading.count, scanned };
}
