import assert from 'node:assert/strict';
import { test } from 'node:test';
import { writeHistoryGap } from '../../../../src/state/mvcc/history-gap.ts';
import { put, WatchHarness } from '../../actors/watch/watch-harness.ts';

/** Raises the store to revision 5, with a gap below revision 4 and no compaction. */
function load(harness: WatchHarness): WatchHarness {
	for (const value of '2345') {
		harness.commitSilently(put('k', value));
	}
	harness.subject.write((view) => writeHistoryGap(view, 4));
	harness.changed();
	harness.settle();
	return harness;
}

function compactRevisions(harness: WatchHarness): readonly number[] {
	harness.settle();
	return harness.received(1).map(({ compactRevision }) => compactRevision);
}

test('a new watcher below the gap is canceled as compacted', () => {
	const harness = load(new WatchHarness());
	harness.create(1, 'k', { startRevision: 3 });
	assert.deepEqual(compactRevisions(harness), [0, 4]);
});

test('a live watcher that would cross the gap is canceled as compacted', () => {
	const harness = new WatchHarness();
	harness.create(1, 'k', {});
	harness.settle();
	assert.deepEqual(compactRevisions(load(harness)), [0, 4]);
});

test('a watcher at the end of the gap receives its events', () => {
	const harness = load(new WatchHarness());
	harness.create(1, 'k', { startRevision: 4 });
	assert.deepEqual(harness.events(1), ['put k@4=4', 'put k@5=5']);
});
