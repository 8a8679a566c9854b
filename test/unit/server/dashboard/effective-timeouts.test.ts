import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftStatus } from '../../../../src/protocol/messages.ts';
import { OwnState } from '../../../../src/server/dashboard/member-state.ts';

const CONFIGURED = { heartbeatMs: 100, electionMs: 1_000 };

async function reportedWith(timeouts: RaftStatus['timeouts']) {
	const worker = {
		disk: {},
		reader: { read: (work) => work({ get: () => null, scan: () => {} }) },
		leaderView: { role: 'follower' },
		elections: [],
		queryStatus: (done) => done({ timeouts }),
		queryProgress: (done) => done(null),
		fetchPlacement: (done) => done(null),
		fetchPeerStats: (done) => done({ members: [] }),
	};
	const idle = { load: { sample: () => ({ load: null }) }, throttledSeconds: () => 0, pace: async () => {} };
	const state = await new OwnState(CONFIGURED, {
		...idle,
		worker,
		activity: async () => [],
		storeSizes: () => ({}),
		scrape: async () => '',
	}).report();
	return { heartbeatMs: state?.heartbeatMs, electionMs: state?.electionMs };
}

test('dashboard: timeouts: the effective values are reported, not the configured ones', async () => {
	assert.deepEqual(await reportedWith({ heartbeatMs: 20, electionMs: 150 }), { heartbeatMs: 20, electionMs: 150 });
});

test('dashboard: timeouts: the configured values are used until Raft has started', async () => {
	assert.deepEqual(await reportedWith(null), CONFIGURED);
});
