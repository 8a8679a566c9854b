import assert from 'node:assert/strict';
import { test } from 'node:test';
import { COMMAND_KIND } from '../../../../src/protocol/command.ts';
import { isStillReadable } from '../../../../src/state/mvcc/compaction.ts';
import { readStoreState } from '../../../../src/state/mvcc/store-state.ts';
import { putBody, StoreHarness } from './store-harness.ts';

const MEBIBYTE = 2 ** 20;

function storeAt(usedPercent: number): StoreHarness {
	const store = StoreHarness.bootstrapped();
	store.quota.quotaBytes = 100 * MEBIBYTE;
	store.environment.used = usedPercent * MEBIBYTE;
	return store;
}

/** Pins the current revision, and compacts above it. The returned function runs the sweep, and reports whether the revision is still readable. */
function pinAndCompact(store: StoreHarness): () => boolean {
	const { revision } = store.engine.read(readStoreState);
	store.actor.receive({ kind: 'revision_pinned', workerId: 0, oldest: revision });
	store.applyCommand(COMMAND_KIND.put, putBody('k'));
	store.applyCompaction(revision + 1);
	const isKept = (): boolean => {
		for (let step = 0; step < 10; step++) {
			store.runStep();
		}
		return isStillReadable(store.engine.read(readStoreState), revision);
	};
	isKept();
	return isKept;
}

test('sweep: a pin lasts until half of the spare space is used', () => {
	const store = storeAt(70);
	const isKept = pinAndCompact(store);
	const kept = [79, 81].map((percent) => {
		store.environment.used = percent * MEBIBYTE;
		store.actor.tick();
		return isKept();
	});
	assert.deepEqual(kept, [true, false]);
});

test('sweep: large writes end a pin before the next tick', () => {
	const store = storeAt(10);
	const isKept = pinAndCompact(store);
	store.environment.used = 60 * MEBIBYTE;
	store.applyCommand(COMMAND_KIND.put, putBody('k', 'v'.repeat(MEBIBYTE)));
	assert.equal(isKept(), false);
});

test('sweep: a filling disk ends a pin, also without a quota', () => {
	const store = StoreHarness.bootstrapped();
	store.quota.freeBytes = () => 1_000 * MEBIBYTE;
	const isKept = pinAndCompact(store);
	assert.equal(isKept(), true);
	store.quota.freeBytes = () => 400 * MEBIBYTE;
	store.actor.tick();
	assert.equal(isKept(), false);
});

test('sweep: close to the quota, a pin lasts for two seconds', () => {
	const store = storeAt(95);
	const isKept = pinAndCompact(store);
	const kept = Array.from({ length: 21 }, () => {
		store.actor.tick();
		return isKept();
	});
	assert.equal(kept.indexOf(false), 20);
});

test('sweep: close to the quota, a pin ends early once an eighth of the remaining space is used', () => {
	const store = storeAt(92);
	const isKept = pinAndCompact(store);
	const kept = [92.5, 93].map((percent) => {
		store.environment.used = percent * MEBIBYTE;
		store.actor.tick();
		return isKept();
	});
	assert.deepEqual(kept, [true, false]);
});

test('sweep: a pin has no effect at the quota, and the next one lasts once there is space again', () => {
	const store = storeAt(100);
	assert.equal(pinAndCompact(store)(), false);
	store.environment.used = 50 * MEBIBYTE;
	assert.equal(pinAndCompact(store)(), true);
});
