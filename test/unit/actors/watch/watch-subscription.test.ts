import assert from 'node:assert/strict';
import { test } from 'node:test';
import { put, WatchHarness } from './watch-harness.ts';

function subscribingHarness(options = {}) {
	const notifications = [];
	return { harness: new WatchHarness(options, () => {}, { notifyStore: (kind) => notifications.push(kind) }), notifications };
}

test('watch: subscription: a watcher from the current revision does not get a write that another API worker already acknowledged', () => {
	const { harness } = subscribingHarness();
	harness.create(1, 'k', { stamp: 1 });
	harness.iterate();
	harness.commitSilently(put('k', 'before'));
	harness.changed();
	harness.send({ kind: 'subscribed' });
	harness.commit(put('k', 'after'));
	harness.settle();
	const values = harness.received(1).flatMap(({ events }) => events.map(({ value }) => value));
	assert.deepEqual(values, ['after']);
});

test('watch: subscription: a request that arrives after subscribe was sent waits for the next confirmation', () => {
	const { harness, notifications } = subscribingHarness();
	harness.create(1, 'k');
	harness.iterate();
	harness.create(2, 'k');
	harness.iterate();
	harness.send({ kind: 'subscribed' });
	harness.iterate();
	assert.deepEqual(
		{ first: harness.received(1).length, second: harness.received(2).length, notified: notifications.length },
		{ first: 1, second: 0, notified: 2 },
	);
});

test('watch: subscription: a cancel request does not overtake its create request', () => {
	const { harness } = subscribingHarness();
	harness.create(1, 'k', { watchId: 7n });
	harness.cancel(1, 7n);
	harness.iterate();
	harness.send({ kind: 'subscribed' });
	harness.settle();
	assert.deepEqual(
		harness.received(1).map(({ created, canceled }) => [created, canceled]),
		[
			[true, false],
			[false, true],
		],
	);
});

test('watch: subscription: a watcher with a start revision waits for the store only if it is the first', () => {
	const { harness, notifications } = subscribingHarness();
	harness.create(1, 'k', { startRevision: 1 });
	harness.iterate();
	const before = harness.received(1).length;
	harness.send({ kind: 'subscribed' });
	harness.create(2, 'k', { startRevision: 1 });
	harness.settle();
	assert.deepEqual([before, harness.received(1).length, harness.received(2).length, notifications], [0, 1, 1, ['subscribe']]);
});

test('watch: subscription: it ends at the first tick without watchers', () => {
	const { harness, notifications } = subscribingHarness();
	harness.create(1, 'k', { watchId: 7n });
	harness.iterate();
	harness.send({ kind: 'subscribed' });
	harness.actor.tick();
	const before = [...notifications];
	harness.cancel(1, 7n);
	harness.actor.tick();
	harness.actor.tick();
	assert.deepEqual([before, notifications], [['subscribe'], ['subscribe', 'unsubscribe']]);
});

/** The store has applied a write, which the member's only API worker has acknowledged. The watch actor has not received the write yet. */
function createAfterAcknowledgedWrite() {
	const { harness, notifications } = subscribingHarness({ apiWorkers: 1 });
	harness.create(1, 'other');
	harness.iterate();
	harness.send({ kind: 'subscribed' });
	harness.commitSilently(put('k', 'before'));
	harness.create(2, 'k');
	harness.iterate();
	return { harness, notifications };
}

test('watch: subscription: with one API worker, a later watcher is created without a message to the store', () => {
	const { harness, notifications } = createAfterAcknowledgedWrite();
	assert.deepEqual([harness.received(2).length, notifications], [1, ['subscribe']]);
});

test('watch: subscription: with one API worker, a watcher does not get a write that was acknowledged before it', () => {
	const { harness } = createAfterAcknowledgedWrite();
	harness.changed();
	harness.commit(put('k', 'after'));
	harness.settle();
	const values = harness.received(2).flatMap(({ events }) => events.map(({ value }) => value));
	assert.deepEqual(values, ['after']);
});

test('watch: subscription: every message wakes the actor only while it has watchers', () => {
	const harness = new WatchHarness();
	const before = harness.actor.awaitsProgress();
	harness.create(1, 'k');
	assert.deepEqual([before, harness.actor.awaitsProgress()], [false, true]);
});
