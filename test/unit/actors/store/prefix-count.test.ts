import assert from 'node:assert/strict';
import { test } from 'node:test';
import { prefixCounter } from '../../../../src/actors/store/prefix-count.ts';
import { readWatched, WatchedPrefixes } from '../../../../src/state/usage/watched-prefixes.ts';
import { ChangedStore, putOf } from '../../state/usage/random-changes.ts';

test('store: tenants: a large prefix is counted completely in time slices, even without writes', () => {
	const store = new ChangedStore();
	for (let i = 0; i < 300; i++) {
		store.change(putOf(`/a/${i}`, 'v'), { changed: () => {} });
	}
	const watched = new WatchedPrefixes(store.latest, 1);
	const prefix = Buffer.from('/a/');
	const scheduled: (() => void)[] = [];
	const count = prefixCounter(watched, {
		environment: { engine: store.engine, mustWait: false },
		executor: { run: (work) => scheduled.push(work) },
		slice: { begin: () => {}, isSpent: () => true },
		mayRun: () => true,
	});
	store.write((view) => watched.watch(view, prefix));
	count();
	count();
	let slices = 0;
	for (let work = scheduled.shift(); work !== undefined; work = scheduled.shift()) {
		work();
		slices += 1;
	}
	assert.ok(slices > 1, `${slices} slices`);
	assert.equal(store.engine.read((view) => readWatched(view, prefix))?.keys, 300);
});
