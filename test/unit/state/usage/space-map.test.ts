import assert from 'node:assert/strict';
import { test } from 'node:test';
import { totalsOf } from '../../../../src/state/usage/folder-totals.ts';
import { SpaceMap } from '../../../../src/state/usage/space-map.ts';
import fc from '../../../support/fast-check.ts';
import { ChangedStore, change, putOf } from './random-changes.ts';

function countAll(store: ChangedStore, map: SpaceMap): void {
	while (map.hasWork) {
		store.engine.read((view) => map.count(view));
	}
}

function assertExact(store: ChangedStore, map: SpaceMap): void {
	for (const { prefix, keys, bytes } of totalsOf(map.folders.all)) {
		assert.deepEqual({ prefix: Buffer.from(prefix).toString(), keys, bytes }, { prefix: Buffer.from(prefix).toString(), ...store.count(prefix) });
	}
}

test('space: map: each folder matches a full scan, even if keys change during the initial count', async () => {
	const page = fc.integer({ min: 1, max: 4 });
	await fc.assert(
		fc.property(fc.array(change, { maxLength: 150 }), fc.nat({ max: 150 }), page, (changes, countedFrom, pageRecords) => {
			const store = new ChangedStore();
			const map = new SpaceMap({ latest: store.latest, foldersMax: 16, pageRecords });
			for (const [i, operation] of changes.entries()) {
				store.change(operation, map);
				if (i >= countedFrom && map.hasWork) {
					store.engine.read((view) => map.count(view));
				}
			}
			countAll(store, map);
			assertExact(store, map);
		}),
	);
});

test('space: map: the folder limit is never exceeded, and every key is counted', () => {
	const store = new ChangedStore();
	const map = new SpaceMap({ latest: store.latest, foldersMax: 100 });
	countAll(store, map);
	for (let i = 0; i < 1_000; i++) {
		map.changed(Buffer.from(`/jobs/${i}/state`), 1, 20);
		assert.ok(map.folders.all.length <= 100);
	}
	assert.deepEqual([map.folders.keys, map.folders.bytes], [1_000, 20_000]);
	assert.equal(totalsOf(map.folders.all)[0]?.keys, 1_000);
});

test('space: map: large and busy folders are kept when there are too many', () => {
	const map = new SpaceMap({ latest: new ChangedStore().latest, foldersMax: 100 });
	countAll(new ChangedStore(), map);
	map.changed(Buffer.from('/jobs/large/state'), 1, 100_000);
	for (let i = 0; i < 500; i++) {
		map.changed(Buffer.from('/jobs/busy/state'), i === 0 ? 1 : 0, i === 0 ? 20 : 0);
	}
	for (let i = 0; i < 1_000; i++) {
		map.changed(Buffer.from(`/jobs/${i}/state`), 1, 20);
	}
	const names = map.folders.all.map(({ prefix }) => Buffer.from(prefix).toString());
	assert.ok(names.includes('/jobs/large/') && names.includes('/jobs/busy/'), names.join(' '));
});

test('space: map: a merged folder that has grown is restored by a recount', () => {
	const store = new ChangedStore();
	const map = new SpaceMap({ latest: store.latest, foldersMax: 40 });
	countAll(store, map);
	for (let i = 0; i < 100; i++) {
		store.change(putOf(`/jobs/${i}/state`, 'x'), map);
	}
	const joined = Array.from({ length: 100 }, (_, i) => `/jobs/${i}/`).find(
		(name) => !map.folders.all.some(({ prefix }) => Buffer.from(prefix).toString() === name),
	);
	store.change(putOf(`${joined}state`, 'x'.repeat(10_000)), map);
	for (let second = 0; second < 600; second++) {
		map.tick();
	}
	countAll(store, map);
	assert.ok(map.folders.all.some(({ prefix, bytes }) => Buffer.from(prefix).toString() === joined && bytes > 10_000));
	assertExact(store, map);
});
