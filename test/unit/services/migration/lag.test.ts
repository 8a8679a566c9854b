/** When the lag blocks a cutover, and when silent watches call for a snapshot. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Lag } from '../../../../src/services/migration/lag.ts';

/** etcd makes 100 revisions per second for a minute. */
function isBlocked(storeAt: (source: number) => number): boolean {
	const lag = new Lag();
	return Array.from({ length: 60 }, (_, second) => {
		const [source, now] = [1_000 + 100 * second, 1_000 * second];
		lag.observe({ source, store: storeAt(source) }, now);
		return lag.obstacles({ store: storeAt(source), now }).length > 0;
	}).includes(true);
}

test('lag: a store that stays two seconds behind is no obstacle', () => assert.ok(!isBlocked((source) => source - 200)));
test('lag: a store that advances at half the rate of etcd is an obstacle', () => assert.ok(isBlocked((source) => 500 + source / 2)));

test('lag: silences at different revisions do not add up', () => {
	const lag = new Lag();
	assert.ok(![1, 1, 2, 2, 3].some((revision) => lag.countSilence(revision)));
});
