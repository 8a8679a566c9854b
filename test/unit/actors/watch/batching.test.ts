import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BATCHING_LIMITS } from '../../../../src/actors/watch/batching.ts';
import type { WatchOptions } from '../../../../src/actors/watch/watch-actor.ts';
import { WATCH_STREAM_UNACKED_BYTES_MAX } from '../../../../src/base/limits.ts';
import { put, txn, WatchHarness } from './watch-harness.ts';

const WATCHERS = 20;
const LIMITS = { ...BATCHING_LIMITS, burstResponses: 5, responsesPerInterval: 1 };

/** Stream 1 has many watchers of the prefix `k`, and holds their events of revisions 3 and 4. Stream 2 has one watcher of that prefix. */
function holdTwoEvents(options: Partial<WatchOptions> = {}) {
	const harness = new WatchHarness({ batchingLimits: LIMITS, ...options });
	for (const stream of [...Array(WATCHERS).fill(1), 2]) {
		harness.create(stream, 'k', { rangeEnd: 'l', fragment: true, progressNotify: true });
	}
	harness.create(1, 'other');
	write(harness);
	assert.equal(harness.events(1).length, WATCHERS);
	harness.endBatchIntervals(1);
	write(harness);
	write(harness);
	assert.deepEqual(harness.received(1), []);
	return harness;
}

function write(harness: WatchHarness, operation = put('k')) {
	harness.commit(operation);
	harness.settle();
}

/** Returns the revisions of the events in each response for the first watcher, or for the whole stream. */
function revisions(harness: WatchHarness, stream = 1) {
	harness.settle();
	const responses = harness.received(stream).filter(({ id, created }) => id <= 0 && !created);
	return responses.map(({ events }) => events.map(({ mod }) => mod));
}

test('watch: batching: with the default limits, 1,000 watchers of a busy key receive several events in each response', () => {
	const harness = new WatchHarness();
	for (let i = 0; i < 1_000; i++) {
		harness.create(1, 'k');
	}
	for (let i = 0; i < 13; i++) {
		write(harness);
		harness.endBatchIntervals(1);
	}
	assert.deepEqual(revisions(harness), [[2], [3], [4], [5, 6, 7, 8, 9, 10, 11, 12, 13, 14]]);
});

test('watch: batching: lone watchers are not delayed, on the same stream or on another', () => {
	const harness = holdTwoEvents();
	write(harness, put('other'));
	assert.deepEqual(harness.events(1), ['put other@5=']);
	assert.deepEqual(revisions(harness, 2), [[2], [3], [4]]);
});

test('watch: batching: after a quiet period, the timer stops and events are sent at once', () => {
	const harness = holdTwoEvents();
	harness.endBatchIntervals(50);
	assert.deepEqual(harness.batchTimers, []);
	write(harness);
	assert.deepEqual(revisions(harness), [[3, 4], [5]]);
});

test('watch: batching: large events of other watchers do not extend the delay', () => {
	const harness = holdTwoEvents({ batchingLimits: { ...LIMITS, watchersMin: 1 } });
	for (let i = 0; i < LIMITS.intervalsMax; i++) {
		write(harness, put('other', 'v'.repeat(LIMITS.responseBytesMax)));
		harness.endBatchIntervals(1);
	}
	assert.deepEqual(revisions(harness), [[3, 4]]);
});

for (const [name, act] of Object.entries<(harness: WatchHarness) => void>({
	'a requested progress notification': (harness) => harness.requestProgress(1),
	'a periodic progress notification': (harness) => harness.tick(20),
	'a cancellation': (harness) => harness.cancel(1, 0n),
})) {
	test(`watch: batching: held events precede ${name}`, () => {
		const harness = holdTwoEvents();
		act(harness);
		assert.deepEqual(revisions(harness), [[3, 4], []]);
	});
}

for (const [name, options] of Object.entries({
	'fragments that another stream shares': { fragmentBytes: 150 },
	'streamed fragments': { fragmentBytes: 150, revisionLimits: { recordsMax: 1, bytesMax: 100 } },
})) {
	test(`watch: batching: held events precede ${name}`, () => {
		const harness = holdTwoEvents(options);
		write(harness, txn(put('k1', 'v'.repeat(100)), put('k2', 'v'.repeat(100))));
		assert.deepEqual(revisions(harness), [[3, 4], [5], [5]]);
	});
}

test('watch: batching: held events survive a compaction', () => {
	const harness = holdTwoEvents();
	harness.compact(4);
	harness.sweepAll();
	write(harness);
	harness.endBatchIntervals(LIMITS.intervalsMax);
	assert.deepEqual(revisions(harness), [[3, 4, 5]]);
});

test('watch: batching: a response is sent when the next event would exceed its size limit', () => {
	const harness = holdTwoEvents();
	write(harness, put('k', 'v'.repeat(10_000)));
	write(harness, put('k', 'v'.repeat(10_000)));
	assert.deepEqual(revisions(harness), [[3, 4, 5]]);
});

test('watch: batching: held events are sent before they exhaust the credit', () => {
	const harness = holdTwoEvents({ batchingLimits: { ...LIMITS, responseBytesMax: 2 ** 20 } });
	write(harness, put('k', 'v'.repeat(WATCH_STREAM_UNACKED_BYTES_MAX / 2 / WATCHERS)));
	assert.deepEqual(revisions(harness), [[3, 4, 5]]);
});

test('watch: batching: events are not held beyond the limit for all streams', () => {
	const harness = holdTwoEvents({ batchingLimits: { ...LIMITS, heldBytesMax: 2_000 } });
	write(harness, put('k', 'v'.repeat(1_000)));
	assert.deepEqual(revisions(harness), [[3, 4], [5]]);
});
