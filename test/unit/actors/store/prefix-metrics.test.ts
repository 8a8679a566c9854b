import assert from 'node:assert/strict';
import { test } from 'node:test';
import { prefixMetrics } from '../../../../src/actors/store/metrics.ts';
import { STORE_TREE_NAMES } from '../../../../src/base/store-trees.ts';
import { SpaceMap } from '../../../../src/state/usage/space-map.ts';
import { MemoryEngine } from '../../../support/storage/memory-engine.ts';

function mapWith(keys: readonly string[]): SpaceMap {
	const map = new SpaceMap();
	new MemoryEngine(STORE_TREE_NAMES).read((view) => map.count(view));
	for (const key of keys) {
		map.changed(Buffer.from(key, 'latin1'), 1, 10);
	}
	return map;
}

test('store: prefix metrics: they are off unless enabled', () => {
	assert.deepEqual(prefixMetrics(mapWith(['/a/1']), 0), []);
});

test('store: prefix metrics: binary prefixes that decode to the same label are merged into one sample', () => {
	const [keys] = prefixMetrics(mapWith(['\xff/1', '\xfe/1', '\xfe/2', 'a/1', 'a/2', 'z']), 10);
	const values = new Map(keys?.values.map(({ labels, value }) => [labels['prefix'], value]));
	assert.deepEqual(Object.fromEntries(values), { '': 1, 'a/': 2, '\ufffd/': 3 });
	assert.equal(keys?.values.length, 3);
});
