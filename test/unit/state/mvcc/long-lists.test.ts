/** Long lists are packed outside the heap, and must come back unchanged. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { resultOf } from '../../../../src/base/jobs/steps.ts';
import { executeGrant, executeRevoke } from '../../../../src/state/lease/execute.ts';
import { BYTE_LIST_BATCH, ByteList } from '../../../../src/state/mvcc/byte-list.ts';
import { KeyCounts } from '../../../../src/state/mvcc/key-counts.ts';
import { LEASES } from '../../../../src/state/mvcc/lease-tree.ts';
import { rangeOf, SORT_ORDER, SORT_TARGET } from '../../../../src/state/mvcc/operations.ts';
import { SortedRows } from '../../../../src/state/mvcc/sorted-rows.ts';
import { encodeKeyValue } from '../../../../src/state/mvcc/stored-key-value.ts';
import { Subject } from './subject.ts';

test('mvcc: long lists: byte arrays keep their content and order', () => {
	const texts = Array.from({ length: 2 * BYTE_LIST_BATCH + 1 }, (_, i) => String(i).repeat(i % 3));
	const list = new ByteList();
	for (const text of texts) {
		list.push(Buffer.from(text));
	}
	assert.deepEqual(
		Array.from(list.items, (bytes) => Buffer.from(bytes).toString()),
		texts,
	);
});

test('mvcc: long lists: rows are sorted by value across packed runs, with ties in key order', () => {
	const numbers = Array.from({ length: 20_000 }, (_, i) => i);
	const rows = new SortedRows({ sortOrder: SORT_ORDER.descend, sortTarget: SORT_TARGET.value, limit: 0 });
	const bodies: Uint8Array[] = [];
	for (const i of numbers) {
		const key = Buffer.from(`k${i}`);
		const body = encodeKeyValue({ key, createRevision: 1, modRevision: 1, version: 1, value: Uint8Array.of(i % 7), lease: 0n });
		bodies.push(body);
		rows.add({ main: i, sub: 1, create: 2, version: 3, lease: 0n, key, body });
	}
	const taken = numbers
		.map(() => rows.take(({ main }) => bodies[main]))
		.map(({ key, main, sub, create, version }) => [Buffer.from(key), main, sub, create, version].join());
	assert.deepEqual(
		taken,
		numbers.toSorted((a, b) => (b % 7) - (a % 7)).map((i) => `k${i},${i},1,2,3`),
	);
});

test('mvcc: long lists: a lease with several batches of keys is revoked in one revision', () => {
	const subject = new Subject();
	const run = (execute) =>
		subject.write((view, state) => resultOf(execute({ view, state, latest: subject.latest, changes: [] }, { id: 7n, ttl: 60 })));
	run(executeGrant);
	const success = Array.from({ length: 2_100 }, (_, i) => ({ kind: 'put', key: Buffer.from(`k${i}`), value: Buffer.alloc(0), lease: 7n }));
	subject.raw({ kind: 'txn', compares: [], success, failure: [] });
	assert.deepEqual([run(executeRevoke).revision, subject.engine.read((view) => [...LEASES.keysOf(view, 7n)])], [3, []]);
});

for (const [direction, isCachedBefore] of [
	['a newer', true],
	['an older', false],
] as const) {
	test(`mvcc: long lists: the count cache does not load ${direction} revision that exceeds its memory`, () => {
		const subject = new Subject();
		const all = rangeOf(Buffer.from('k'), Buffer.from('l'));
		const success = Array.from({ length: 2_000 }, (_, i) => ({ kind: 'put', key: Buffer.from(`k${i}`), value: Buffer.alloc(0), lease: 0n }));
		subject.raw({ kind: 'txn', compares: [], success, failure: [] });
		const counts = new KeyCounts({ changeBytesMax: 10_000 });
		const costAt = (revision: number): number => {
			const task = { lo: all.key, hi: all.rangeEnd, revision, latest: subject.latest, costMax: 1, catchUpCostMax: 100 };
			const state = subject.state();
			return subject.engine.read((view) => counts.count(view, state, task)).cost;
		};
		if (isCachedBefore) {
			costAt(2);
		}
		subject.raw({ ...all, kind: 'delete_range' });
		assert.ok(costAt(isCachedBefore ? 3 : 2) < success.length / 2);
	});
}
