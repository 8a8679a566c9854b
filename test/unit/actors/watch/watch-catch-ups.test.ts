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
