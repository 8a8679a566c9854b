import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NumberMap } from '../../../src/base/number-map.ts';
import { SeededRandom } from '../../../src/base/random.ts';
import { testSeed } from '../../support/seed.ts';

test('number map: behaves like a Map under random inserts and deletes', () => {
	const random = new SeededRandom(testSeed());
	for (const keysMax of [4, 60, 3_000, 2 ** 52]) {
		const map = new NumberMap<number>();
		const expected = new Map<number, number>();
		for (let i = 0; i < 5_000; i++) {
			const known = [...expected.keys()][random.below(expected.size + 1)];
			const key = known ?? random.below(keysMax);
			if (random.below(20) < 11) {
				map.set(key, i);
				expected.set(key, i);
			} else {
				assert.equal(map.delete(key), expected.delete(key));
			}
			assert.equal(map.get(key), expected.get(key));
			assert.equal(map.has(key), expected.has(key));
			assert.equal(map.size, expected.size);
		}
		const rows = map.keys().map((key, at) => [key, map.values()[at]] as const);
		assert.deepEqual(new Map(rows), expected);
	}
});

test('number map: is empty after clear', () => {
	const map = new NumberMap<string>();
	map.set(7, 'x');
	map.clear();
	assert.deepEqual([map.size, map.get(7), map.values()], [0, undefined, []]);
});
