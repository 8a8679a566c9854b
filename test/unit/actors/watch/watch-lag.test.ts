import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RevisionTimes } from '../../../../src/actors/watch/metrics.ts';
import { put, WatchHarness } from './watch-harness.ts';

/** One watcher of `k`, and one put of `valueBytes` per second. */
function setUp(puts: number, valueBytes: number) {
	const clock = { seconds: 1_000 };
	const harness = new WatchHarness({}, undefined, { clock: () => clock.seconds });
	harness.create(1, 'k');
	for (let i = 0; i < puts; i++) {
		harness.commit(put('k', 'v'.repeat(valueBytes)));
		harness.tick();
		clock.seconds += 1;
	}
	const age = () => harness.actor.metrics().find(({ name }) => name === 'quorate_watch_oldest_undelivered_event_age_seconds')?.values[0]?.value;
	const read = (): boolean => {
		const bytes = harness.received(1).reduce((sum, each) => sum + each.bytes, 0);
		harness.ack(1, bytes);
		harness.settle();
		return bytes > 0;
	};
	return { clock, harness, age, read };
}

test('watch: lag: events that fit the send buffer have no age', () => {
	assert.equal(setUp(5, 10).age(), 0);
});

test('watch: lag: the age of a stalled stream counts from its first undelivered event, and grows without further writes', () => {
	const { clock, age } = setUp(3, 100_000);
	clock.seconds += 60;
	assert.equal(age(), 63);
});

test('watch: lag: a stream that reads slowly has the age of the event that it waits for', () => {
	const { age, read } = setUp(50, 100_000);
	// The stream's credit of 1 MiB covers 11 events, so 22 were sent. The 23rd is 28 seconds old.
	read();
	assert.equal(age(), 28);
});

test('watch: lag: the age is 0 again once the stream has caught up', () => {
	const { age, read } = setUp(50, 100_000);
	while (read());
	assert.equal(age(), 0);
});

test('watch: lag: the age is 0 again once the stalled stream is closed', () => {
	const { harness, age } = setUp(50, 100_000);
	harness.close(1);
	assert.equal(age(), 0);
});

test('watch: lag: after a day of writes, recent revisions and the first one keep their exact times', () => {
	const times = new RevisionTimes();
	for (let second = 1; second <= 86_400; second++) {
		times.record(10 * second, second);
	}
	assert.deepEqual([times.visibleAt(1), times.visibleAt(861_000), times.visibleAt(864_001)], [1, 86_100, null]);
});
