/** Which metric scrapes the dashboard retains for its sparklines and rates. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClusterEvent } from '../../../src/protocol/interfaces/dashboard-state.ts';
import { EMPTY_STREAM_STATE, withEvent } from '../../../src/status/stream-state.ts';

const MEMBER = { id: 'a', name: 'm1', peerUrls: [], clientUrls: [], learner: false, isSelf: true, ageMs: 0, isStale: false };

function event(): ClusterEvent {
	const state = { metrics: ['up 1'] } as unknown as NonNullable<ClusterEvent['members'][number]['state']>;
	return { clusterId: 'c', at: 0, writes: false, alerts: [], causes: [], isWhole: false, members: [{ ...MEMBER, state }] };
}

test('dashboard: stream state: one minute of scrapes is retained, and older ones are kept after a pause until new ones arrive', () => {
	const seconds = [...Array.from({ length: 100 }, (_, i) => i), 1_000, 1_001, 1_002];
	let streamState = EMPTY_STREAM_STATE;
	const kept = seconds.map((second) => {
		streamState = withEvent(streamState, event(), second * 1_000);
		return (streamState.scrapes.get('a') ?? []).map(({ at }) => at / 1_000);
	});
	assert.deepEqual([kept[99]?.length, kept[99]?.[0]], [60, 40]);
	assert.deepEqual(kept.slice(100), [
		[98, 99, 1_000],
		[99, 1_000, 1_001],
		[1_000, 1_001, 1_002],
	]);
});
