import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { WriteView } from '../../../../src/base/engine.ts';
import type { StoreState } from '../../../../src/state/mvcc/store-state.ts';
import { readWatched, WatchedPrefixes } from '../../../../src/state/usage/watched-prefixes.ts';
import fc from '../../../support/fast-check.ts';
import { ChangedStore, change, putOf } from './random-changes.ts';

const NO_OBSERVER = { changed: () => {} };
const PREFIXES = ['', '/', '/a', '/a/', '/a/b', 'a.', 'ab'].map((text) => Buffer.from(text));

function assertExact(store: ChangedStore, watched: WatchedPrefixes): void {
	for (const prefix of PREFIXES) {
		assert.deepEqual(watched.of(prefix), store.count(prefix));
		assert.deepEqual(
			store.engine.read((view) => readWatched(view, prefix)),
			watched.of(prefix),
		);
	}
}

test('space: watched prefixes: counts match a full scan after every change and every restart', async () => {
	await fc.assert(
		fc.property(fc.array(change, { maxLength: 80 }), fc.nat({ max: 80 }), fc.nat({ max: 80 }), (changes, watchedFrom, startedAt) => {
			const store = new ChangedStore();
			let watched = new WatchedPrefixes(store.latest);
			const save = (view: WriteView, { revision }: StoreState): void => watched.save(view, revision);
			for (const [i, operation] of changes.entries()) {
				if (i === watchedFrom) {
					store.write((view, state) => {
						PREFIXES.map((prefix) => watched.watch(view, prefix));
						save(view, state);
					});
				}
				if (i === startedAt) {
					watched = new WatchedPrefixes(store.latest);
					store.engine.read((view) => watched.reopen(view));
				}
				store.change(operation, watched, save);
				if (i >= watchedFrom) {
					assertExact(store, watched);
				}
			}
		}),
	);
});

test('space: watched prefixes: writes that did not update the counters are counted at startup', () => {
	const store = new ChangedStore();
	const before = new WatchedPrefixes(store.latest);
	store.write((view, { revision }) => {
		PREFIXES.map((prefix) => before.watch(view, prefix));
		before.save(view, revision);
	});
	store.change(putOf('/a/1', 'v'), before, (view, { revision }) => before.save(view, revision));
	store.change(putOf('/a/2', 'v'), NO_OBSERVER);
	const after = new WatchedPrefixes(store.latest);
	store.engine.read((view) => after.reopen(view));
	store.change(putOf('/a/3', 'v'), after, (view, { revision }) => after.save(view, revision));
	assertExact(store, after);
});

test('space: watched prefixes: a forgotten prefix leaves nothing in the store', () => {
	const store = new ChangedStore();
	const watched = new WatchedPrefixes(store.latest);
	const prefix = Buffer.from('/a/');
	store.write((view, { revision }) => {
		watched.watch(view, prefix);
		watched.save(view, revision);
	});
	store.write((view, { revision }) => {
		watched.forget(view, prefix);
		watched.save(view, revision);
	});
	assert.equal(watched.of(prefix), null);
	assert.equal(
		store.engine.read((view) => readWatched(view, prefix)),
		null,
	);
});

test('space: watched prefixes: keys that change while a large prefix is being counted are counted once, even across a restart', async () => {
	await fc.assert(
		fc.property(fc.array(change, { maxLength: 40 }), fc.array(change, { maxLength: 40 }), fc.nat({ max: 40 }), (before, meanwhile, startedAt) => {
			const store = new ChangedStore();
			for (const operation of before) {
				store.change(operation, NO_OBSERVER);
			}
			let watched = new WatchedPrefixes(store.latest, 1);
			const begin = (): void =>
				store.write((view, { revision }) => {
					for (const prefix of PREFIXES) {
						watched.watch(view, prefix);
					}
					watched.save(view, revision);
				});
			begin();
			for (const [i, operation] of meanwhile.entries()) {
				if (i === startedAt) {
					watched = new WatchedPrefixes(store.latest, 1);
					store.engine.read((view) => watched.reopen(view));
					begin();
				}
				store.change(operation, watched, (view, { revision }) => {
					watched.count(view, 2);
					watched.save(view, revision);
				});
			}
			while (watched.hasWork) {
				store.write((view, { revision }) => {
					watched.count(view, 2);
					watched.save(view, revision);
				});
			}
			assertExact(store, watched);
		}),
	);
});
