/** The eviction order of bounded maps and sets. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addBounded, BoundedMap } from '../../../src/base/bounded-map.ts';

test('base: bounded map: a new key evicts the key that was set least recently', () => {
	const map = new BoundedMap<string, number>(2).set('a', 1).set('b', 2).set('a', 3);
	assert.equal(map.get('b'), 2);
	map.set('c', 4);
	assert.deepEqual(Object.fromEntries(map), { a: 3, c: 4 });
});

test('base: bounded map: a set keeps its newest keys', () => {
	const set = new Set<number>();
	for (const key of [0, 1, 1, 2]) {
		addBounded(set, key, 2);
	}
	assert.deepEqual([...set], [1, 2]);
});
