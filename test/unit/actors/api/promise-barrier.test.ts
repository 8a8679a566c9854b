/** The limits on waiting for the leader's promises. test/sim/acknowledged-writes.test.ts has the normal cases. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { WatchBarrier } from '../../../../src/server/grpc/watch-barrier.ts';
import { ApiHarness, SELF } from './api-harness.ts';

function promisingLeader() {
	const harness = new ApiHarness({ requestsMax: 8 });
	harness.leader(SELF);
	harness.actor.receive({ kind: 'promised', index: 100 });
	return harness;
}

test('api: promise barrier: requests beyond a quarter of the request limit do not wait', () => {
	const harness = promisingLeader();
	const served = [];
	for (const request of [1, 2, 3]) {
		harness.actor.worker.awaitPromises(() => served.push(request));
		harness.iterate();
	}
	assert.deepEqual(served, [3]);
});

test('api: promise barrier: the loss of leadership ends the wait', (t) => {
	const harness = promisingLeader();
	const done = t.mock.fn();
	harness.actor.worker.awaitPromises(done);
	harness.iterate();
	assert.equal(done.mock.callCount(), 0);
	harness.leader(1, 2);
	assert.equal(done.mock.callCount(), 1);
});

test('api: promise barrier: a stream that creates watches one after another waits for about half of the time', () => {
	let now = 0;
	const awaitPromises = (done) => {
		now += 100;
		done(1);
	};
	const barrier = new WatchBarrier({ awaitPromises }, () => now);
	for (let watch = 0; watch < 1_000; watch++) {
		barrier.run(() => now++);
	}
	assert.equal(now, 2_000);
});
