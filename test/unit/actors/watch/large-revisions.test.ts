import assert from 'node:assert/strict';
import { test } from 'node:test';
import { put, txn, WatchHarness } from './watch-harness.ts';

const KEYS = Array.from({ length: 200 }, (_, i) => `k${i}`);
const valueAt = (i: number, letter: string) => letter.repeat([5, 2_000, 40_000][i % 3]);
const putAll = (letter: string) => txn(...KEYS.map((key, i) => put(key, valueAt(i, letter))));

test('watch: large revisions: each arrives whole, although the next is read before the pieces are posted', () => {
	const harness = new WatchHarness();
	harness.commit(putAll('a'));
	harness.settle();
	harness.create(1, 'k', { rangeEnd: 'l', startRevision: 2 });
	harness.create(2, 'k', { rangeEnd: 'l' });
	harness.create(3, 'k', { rangeEnd: 'l', prevKv: true });
	harness.iterate();
	harness.commit(putAll('b'));
	harness.settle();
	const intact = ['a', 'b', 'b'].map(
		(letter, at) => harness.received(at + 1)[1].events.filter(({ value }, i) => value === valueAt(i, letter)).length,
	);
	assert.deepEqual(intact, [200, 200, 200]);
});
