import assert from 'node:assert/strict';
import { test } from 'node:test';
import { WATCH_SLICE_RECORDS } from '../../../../src/base/limits.ts';
import { getHistory } from '../../../../src/state/mvcc/history.ts';
import { put, remove, txn, WatchHarness } from './watch-harness.ts';

const KIB_100 = 'v'.repeat(100 * 1_024);
const ONE_RECORD = { recordsMax: 1, bytesMax: 1_000 };

function fill(harness: WatchHarness, upTo: number): void {
	while (harness.subject.state().revision < upTo) {
		harness.commitSilently(put('k', String(harness.subject.state().revision + 1)));
	}
	harness.changed();
}

test('watch: compaction: a watcher below the compact revision is created and then canceled, with only the compact revision', () => {
	const harness = new WatchHarness();
	fill(harness, 9);
	harness.compact(6);
	harness.changed();
	harness.create(1, 'k', { startRevision: 5 });
	harness.settle();
	const [created, canceled, ...more] = harness.received(1);
	assert.deepEqual([created?.created, created?.canceled, created?.revision, created?.compactRevision], [true, false, 9, 0]);
	assert.deepEqual([canceled?.created, canceled?.canceled, canceled?.revision, canceled?.compactRevision], [false, true, 0, 6]);
	assert.equal(canceled?.reason, '');
	assert.deepEqual(more, []);
});

test('watch: compaction: a watcher below a compaction that is not announced yet is canceled too', () => {
	const harness = new WatchHarness();
	fill(harness, 9);
	harness.settle();
	harness.compact(6);
	harness.create(1, 'k', { startRevision: 5 });
	harness.settle();
	assert.deepEqual(
		harness.received(1).map(({ compactRevision }) => compactRevision),
		[0, 6],
	);
});

test('watch: compaction: a watcher at the compact revision receives that revision', () => {
	const harness = new WatchHarness();
	fill(harness, 9);
	harness.compact(6);
	harness.sweepAll();
	harness.changed();
	harness.create(1, 'k', { startRevision: 6 });
	assert.deepEqual(harness.events(1), ['put k@6=6', 'put k@7=7', 'put k@8=8', 'put k@9=9']);
});

test('watch: compaction: a deletion at the compact revision is delivered (etcd-io/etcd#18089)', () => {
	const harness = new WatchHarness();
	harness.commit(put('k', 'v'), remove('k'));
	harness.compact(3);
	harness.sweepAll();
	harness.changed();
	harness.create(1, 'k', { startRevision: 3 });
	assert.deepEqual(harness.events(1), ['delete k@3']);
});

for (const [name, options] of Object.entries({ small: {}, streamed: { revisionLimits: ONE_RECORD, pageLimits: ONE_RECORD } })) {
	test(`watch: compaction: as in etcd, a ${name} revision at the compact revision keeps the last change of each key`, () => {
		const harness = new WatchHarness(options);
		harness.commit(put('a'), txn(remove('a'), txn(put('b')), txn(remove('b')), put('c')));
		harness.compact(3);
		harness.sweepAll();
		harness.changed();
		harness.create(1, 'a', { rangeEnd: 'z', startRevision: 3 });
		assert.deepEqual(harness.events(1), ['delete a@3', 'delete b@3', 'put c@3=']);
		assert.equal(harness.pages.length > 0, name === 'streamed');
	});
}

test('watch: compaction: a deletion at the compact revision survives a sliced sweep and a restart (etcd-io/etcd#17780, etcd-io/etcd#19179)', () => {
	const harness = new WatchHarness();
	harness.commit(put('k', 'v'), put('other', 'v'), remove('k'));
	harness.compact(4);
	while (harness.subject.sweep(1)) {
		harness.replaceStore(() => {});
	}
	harness.changed();
	harness.create(1, 'k', { startRevision: 4 });
	harness.commit(put('k', 'again'));
	assert.deepEqual(harness.events(1), ['delete k@4', 'put k@5=again']);
});

test('watch: compaction: live watchers survive a compaction at the current revision that is announced together with its writes', () => {
	const harness = new WatchHarness();
	harness.create(1, 'k');
	harness.commitSilently(put('k', '2'), put('k', '3'));
	harness.compact(3);
	harness.changed();
	assert.deepEqual(harness.events(1), ['put k@2=2', 'put k@3=3']);
});

test('watch: compaction: if the sweep ran first, the live watchers that may have missed events are canceled', () => {
	const harness = new WatchHarness();
	harness.create(1, 'k');
	harness.create(2, 'k', { startRevision: 3 });
	harness.iterate();
	harness.received(1);
	harness.commitSilently(put('k', '2'), put('k', '3'));
	harness.compact(3);
	harness.sweepAll();
	harness.changed();
	harness.settle();
	assert.deepEqual(
		harness.received(1).map(({ canceled, compactRevision, events }) => ({ canceled, compactRevision, events: events.length })),
		[{ canceled: true, compactRevision: 3, events: 0 }],
	);
	assert.deepEqual(harness.events(2), ['put k@3=3']);
});

test('watch: compaction: a slow watcher that it overtakes is canceled, never silently advanced (etcd-io/etcd#17529)', () => {
	const harness = new WatchHarness();
	harness.create(1, 'k');
	for (let i = 0; i < 30; i++) {
		harness.commit(put('k', KIB_100));
		harness.settle();
	}
	const before = harness.received(1);
	const last = before.flatMap(({ events }) => events.map(({ mod }) => mod)).at(-1) ?? 0;
	harness.compact(last + 5);
	harness.sweepAll();
	harness.changed();
	harness.settle();
	harness.ack(
		1,
		before.reduce((sum, { bytes }) => sum + bytes, 0),
	);
	harness.settle();
	const after = harness.received(1);
	assert.deepEqual(
		after.map(({ canceled, compactRevision }) => ({ canceled, compactRevision })),
		[{ canceled: true, compactRevision: last + 5 }],
	);
});

test('watch: compaction: a catch-up that is already past the compact revision is not affected', () => {
	const revisions = 4 * WATCH_SLICE_RECORDS;
	const harness = new WatchHarness();
	fill(harness, revisions);
	harness.settle();
	harness.create(1, 'k', { startRevision: 2 });
	for (let i = 0; i < 7; i++) {
		harness.iterate();
	}
	harness.compact(WATCH_SLICE_RECORDS);
	harness.sweepAll();
	harness.changed();
	const events = harness.events(1);
	assert.equal(events.length, revisions - 1);
	assert.equal(events.at(-1), `put k@${revisions}=${revisions}`);
});

test('watch: compaction: previous values that were compacted are omitted', () => {
	const harness = new WatchHarness();
	fill(harness, 6);
	harness.compact(6);
	harness.sweepAll();
	harness.changed();
	harness.create(1, 'k', { startRevision: 6, prevKv: true });
	harness.commit(put('k', '7'));
	harness.settle();
	assert.deepEqual(
		harness.received(1).flatMap(({ events }) => events.map(({ previous }) => previous)),
		[null, '6'],
	);
});

test('watch: snapshot: watchers continue in a new store without gaps or duplicates (etcd-io/etcd#15271)', () => {
	const harness = new WatchHarness();
	harness.create(1, 'k');
	harness.commit(put('k', '2'));
	harness.settle();
	harness.replaceStore((store) => {
		store.raw(put('k', '3'));
		store.raw(put('k', '4'));
	});
	harness.changed();
	assert.deepEqual(harness.events(1), ['put k@2=2', 'put k@3=3', 'put k@4=4']);
	assert.deepEqual(harness.closed, [1]);
});

test('watch: snapshot: a watcher with a future start revision receives no earlier events from a new store (etcd-io/etcd#20221)', () => {
	const harness = new WatchHarness();
	harness.create(1, 'k', { startRevision: 6 });
	harness.create(1, 'k');
	harness.requestProgress(1);
	harness.replaceStore((store) => {
		for (let i = 0; i < 3; i++) {
			store.raw(put('k'));
		}
	});
	harness.changed();
	harness.settle();
	assert.deepEqual(
		harness
			.received(1)
			.filter(({ created }) => !created)
			.map(({ id, events }) => [id, events.length]),
		[[1, 3]],
	);
	harness.commit(put('k', '5'), put('k', '6'));
	harness.settle();
	assert.deepEqual(
		harness.received(1).map(({ id, events }) => [id, events.map(({ mod }) => mod)]),
		[
			[1, [5, 6]],
			[0, [6]],
			[-1, []],
		],
	);
});

test('watch: snapshot: a live watcher is canceled if the new store has compacted its next revision', () => {
	const harness = new WatchHarness();
	harness.create(1, 'k');
	harness.iterate();
	harness.received(1);
	harness.replaceStore((store) => {
		for (let i = 0; i < 5; i++) {
			store.raw(put('k'));
		}
		store.compact(5);
		while (store.sweep(100));
	});
	harness.changed();
	harness.settle();
	assert.deepEqual(
		harness.received(1).map(({ canceled, compactRevision }) => [canceled, compactRevision]),
		[[true, 5]],
	);
});

test('watch: compaction: canceling a compacted watcher is confirmed once', () => {
	const harness = new WatchHarness();
	fill(harness, 9);
	harness.compact(6);
	harness.changed();
	harness.create(1, 'k', { startRevision: 5, watchId: 7n });
	harness.settle();
	harness.received(1);
	harness.cancel(1, 7n);
	harness.cancel(1, 7n);
	harness.settle();
	assert.deepEqual(
		harness.received(1).map(({ canceled, compactRevision }) => ({ canceled, compactRevision })),
		[{ canceled: true, compactRevision: 0 }],
	);
});

test('watch: compaction: a live watcher gets the records that the store sent, even if a later compaction has removed them', () => {
	const harness = new WatchHarness();
	harness.create(1, 'k');
	harness.settle();
	harness.commitSilently(put('k', 'sent'));
	const record = harness.subject.engine.read((view) => getHistory(view, 2, 0));
	harness.send({ kind: 'changed', generation: 1, revision: 2, compactRevision: -1, records: [[record]] });
	harness.commitSilently(put('k', 'later'), put('k', 'latest'));
	harness.compact(4);
	harness.sweepAll();
	harness.settle();
	assert.deepEqual(harness.events(1), ['put k@2=sent']);
});
