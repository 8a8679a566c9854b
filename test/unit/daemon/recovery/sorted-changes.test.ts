/** Compares the chunked list of changes with a plain map, at sizes that need many chunks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SortedChanges } from '../../../../src/daemon/recovery/sorted-changes.ts';
import fc from '../../../support/fast-check.ts';

const KEY_MAX = 4_000;
const anyKey = fc.nat({ max: KEY_MAX });

const bytesOf = (key: number): Uint8Array => Uint8Array.of(key >> 8, key & 0xff);
const changeOf = (key: number, value: number) => ({ key: bytesOf(key), value: bytesOf(value) });

function fill(keys: readonly number[]) {
	const changes = new SortedChanges();
	const model = new Map<number, number>();
	for (const [value, key] of keys.entries()) {
		changes.set(changeOf(key, value));
		model.set(key, value);
	}
	return { changes, model };
}

const anyKeys = fc.oneof(fc.array(anyKey, { maxLength: 3 }), fc.array(anyKey, { minLength: 2_000, maxLength: 3_000 }));

test('recovery: sorted changes: get returns the last change of each key', async () => {
	const property = fc.property(anyKeys, (keys) => {
		const { changes, model } = fill(keys);
		for (let key = 0; key <= KEY_MAX; key++) {
			assert.deepEqual(changes.get(bytesOf(key)), model.has(key) ? changeOf(key, model.get(key)) : undefined);
		}
	});
	await fc.assert(property, { numRuns: 10 });
});

test('recovery: sorted changes: a range has its changes in order, in both directions', async () => {
	const ranges = fc.array(fc.tuple(anyKey, fc.option(anyKey)), { minLength: 5, maxLength: 5 });
	const property = fc.property(anyKeys, ranges, (keys, bounds) => {
		const { changes, model } = fill(keys);
		const sorted = [...model].sort(([a], [b]) => a - b);
		for (const [lo, hi] of bounds) {
			const expected = sorted.filter(([key]) => key >= lo && (hi === null || key < hi)).map(([key, value]) => changeOf(key, value));
			const [from, to] = [bytesOf(lo), hi === null ? null : bytesOf(hi)];
			assert.deepEqual([...changes.ascending(from, to)], expected);
			assert.deepEqual([...changes.descending(from, to)], expected.toReversed());
		}
	});
	await fc.assert(property, { numRuns: 20 });
});

test('recovery: sorted changes: a range may begin and end at any key, also at the edge of a chunk', () => {
	const keys = Array.from({ length: 1_500 }, (_, key) => key);
	const { changes } = fill(keys);
	for (const key of keys) {
		const range = [bytesOf(key), bytesOf(key + 1)] as const;
		assert.deepEqual([...changes.ascending(...range), ...changes.descending(...range)], [changeOf(key, key), changeOf(key, key)]);
	}
});
