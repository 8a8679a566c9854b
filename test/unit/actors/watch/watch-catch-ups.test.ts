/** Tests a catch-up in isolation: what it reads, and for which watchers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type CatchUpFeed, CatchUps } from '../../../../src/actors/watch/catch-ups.ts';
import type { ReadView } from '../../../../src/base/engine.ts';
import { STORE_TREE_NAMES, TREE } from '../../../../src/base/store-trees.ts';
import { RecentHistory } from '../../../../src/state/watch/recent-history.ts';
import { toWatchedKeys } from '../../../../src/state/watch/watched-keys.ts';
import { Watcher, WatchStream } from '../../../../src/state/watch/watcher.ts';
import { MemoryEngine } from '../../../support/storage/memory-engine.ts';
import { put, WatchHarness } from './watch-harness.ts';

const LIVE_REVISION = 50;

/** Runs one step. Returns the number of history scans, and the revisions at which the watcher was parked. */
function step(hasCredit: boolean): { readonly scans: number; readonly parked: readonly number[] } {
	const engine = new MemoryEngine(STORE_TREE_NAMES);
	const parked: number[] = [];
	let scans = 0;
	const counted = (view: ReadView): ReadView => ({
		get: (tree, key) => view.get(tree, key),
		scanBack: (tree, lo, hi, visit) => view.scanBack(tree, lo, hi, visit),
		scan: (tree, lo, hi, visit) => {
			scans += tree === TREE.history ? 1 : 0;
			view.scan(tree, lo, hi, visit);
		},
	});
	const feed: CatchUpFeed = {
		liveRevision: LIVE_REVISION,
		read: (work) => engine.read((view) => work(counted(view))),
		recent: new RecentHistory(),
		deliver: () => {},
		maybePark: (watcher, from) => {
			if (!hasCredit) {
				watcher.interest?.index.remove(watcher);
				parked.push(from);
			}
		},
		makeLive: () => {},
		commit: () => {},
		cancelCompacted: () => assert.fail('nothing was compacted'),
	};
	const catchUps = new CatchUps(10, feed);
	catchUps.attach(new Watcher(new WatchStream(0, 1), 0, toWatchedKeys(Buffer.from('a'), Buffer.from('b')), 0, 7));
	catchUps.step();
	return { scans, parked };
}

test('watch: catch-ups: a watcher whose stream has no credit is parked without reading the history', () => {
	assert.deepEqual(step(false), { scans: 0, parked: [7] });
	assert.deepEqual(step(true), { scans: 1, parked: [] });
});

const PUTS = 40;

/** Creates a watcher from revision 2 in each of `arrivals` iterations. A slice has four records, so one pass over the history takes ten. */
function arriveOneByOne(arrivals: number, ports: { readonly batchTimer?: null } = { batchTimer: null }) {
	const harness = new WatchHarness({ sliceRecords: 4 }, () => {}, ports);
	harness.commit(...Array.from({ length: PUTS }, (_, i) => put('k', `${i}`)));
	harness.settle();
	const valuesOf = (stream: number) => harness.received(stream).flatMap(({ events }) => events.map(({ value }) => Number(value)));
	for (let stream = 1; stream <= arrivals; stream++) {
		harness.create(stream, 'k', { startRevision: 2 });
		harness.iterate();
	}
	return { harness, valuesOf };
}

test('watch: catch-ups: watchers that arrive in different iterations share one pass over the history', () => {
	const { harness, valuesOf } = arriveOneByOne(5);
	for (let slice = 0; slice <= PUTS / 4; slice++) {
		harness.iterate();
	}
	assert.deepEqual([valuesOf(1).length, valuesOf(5).length], [PUTS, PUTS]);
});

test('watch: catch-ups: a rewind neither repeats nor skips an event', () => {
	const { harness, valuesOf } = arriveOneByOne(30);
	harness.settle();
	for (let stream = 1; stream <= 30; stream++) {
		assert.deepEqual(valuesOf(stream), [...Array(PUTS).keys()]);
	}
});

test('watch: catch-ups: watchers that keep arriving do not hold back the first one for ever', () => {
	assert.equal(arriveOneByOne(100).valuesOf(1).length, PUTS);
});

test('watch: catch-ups: a watcher is sent back at most four times', () => {
	assert.equal(arriveOneByOne(PUTS / 4 + 6).valuesOf(1).length, PUTS);
});

test('watch: catch-ups: after a rewind, no history is read until the timer fires', () => {
	const { harness, valuesOf } = arriveOneByOne(20, {});
	harness.settle();
	const before = valuesOf(20).length;
	harness.batchTimers.shift()?.();
	harness.settle();
	assert.deepEqual([before, valuesOf(1).length, valuesOf(20).length], [0, PUTS, PUTS]);
});
