import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CallerState, MemberRow, MemberState } from '../../../../src/protocol/interfaces/dashboard-state.ts';
import { Floods } from '../../../../src/server/dashboard/floods.ts';

const HOT = { address: '10.0.0.9', perSecond: 900 };

function row(callers: readonly CallerState[], busy: number, pending = 0): MemberRow & { readonly state: MemberState } {
	const metrics = [`etcd_server_proposals_pending ${pending}`];
	const identity = { version: '', startedAt: 0, role: 'leader', term: 1, leader: 'a', learner: false, heartbeatMs: 100, electionMs: 1_000 } as const;
	const counters = { lastIndex: 0, commit: 0, applied: 0, revision: 0, fileBytes: 0, usedBytes: 0, quotaBytes: 0 };
	const lists = { alarms: [], links: [], progress: [], elections: [], slow: { minute: [], hour: [] }, callers, metrics };
	const bottleneck = { threads: ['actors'], role: 'api', settings: [], cause: '', remedy: '' };
	const load = { seconds: 5, threads: [{ name: 'actors', actors: [], waitingForCpu: 0, busy, working: busy }], bottleneck, isUndecided: false };
	const state = { id: 'a', ...identity, ...counters, ...lists, load };
	return { id: 'a', name: 'a', peerUrls: [], clientUrls: [], learner: false, isSelf: true, state, ageMs: 0, isStale: false };
}

/** Returns the flooding clients of a member whose utilization is `busy`. */
function find(callers: readonly CallerState[], busy: number, pending = 0): readonly string[] {
	const floods = new Floods();
	floods.record(row([], 0, pending).state, 0);
	const now = row(callers, busy, pending);
	floods.record(now.state, 2_000);
	return floods.find([now]).map(({ address }) => address);
}

test('dashboard: floods: a client that sends nearly all requests is a flood if the member is busy or writes are pending', () => {
	assert.deepEqual(find([HOT], 0.95), ['10.0.0.9']);
	assert.deepEqual(find([HOT], 0.2, 200), ['10.0.0.9']);
});

test('dashboard: floods: a high request rate alone is not a flood, nor is a busy member with many clients', () => {
	assert.deepEqual(find([HOT], 0.5), []);
	assert.deepEqual(find([HOT, { address: '10.0.0.8', perSecond: 800 }], 0.95), []);
	assert.deepEqual(find([{ ...HOT, perSecond: 20 }], 0.95), []);
});

test('dashboard: floods: a detected flood continues while the member is at least half busy', () => {
	const floods = new Floods();
	const counts = [0.95, 0.6, 0.3].map((busy, i) => {
		floods.record(row([], 0).state, i * 10_000);
		const now = row([HOT], busy);
		floods.record(now.state, i * 10_000 + 2_000);
		return floods.find([now]).length;
	});
	assert.deepEqual(counts, [1, 1, 0]);
});

test('dashboard: floods: pending writes are averaged over the samples', () => {
	const floods = new Floods();
	const rows = [200, 200, 0].map((pending) => row([HOT], 0, pending));
	for (const [i, { state }] of rows.entries()) {
		floods.record(state, i * 1_000);
	}
	assert.deepEqual(
		floods.find(rows.slice(-1)).map(({ pending }) => pending),
		[133],
	);
});

test('dashboard: floods: pending writes are derived from their latency, even if every sample shows none', () => {
	const floods = new Floods();
	const waited = (seconds: number): MemberRow & { readonly state: MemberState } => {
		const { state, ...member } = row([HOT], 0);
		const line = `grpc_server_handling_seconds_sum{grpc_type="unary",grpc_service="etcdserverpb.KV",grpc_method="Put"} ${seconds}`;
		return { ...member, state: { ...state, metrics: [...state.metrics, line] } };
	};
	floods.record(waited(50).state, 0);
	const now = waited(250);
	floods.record(now.state, 2_000);
	assert.deepEqual(
		floods.find([now]).map(({ pending }) => pending),
		[100],
	);
});

/** Returns the flooding clients of a member whose only thread has this load. */
function findWithLoad(thread: { readonly busy: number; readonly working: number }, isBottleneck: boolean): readonly string[] {
	const bottleneck = isBottleneck ? { threads: ['actors'], role: 'api', settings: [], cause: '', remedy: '' } : null;
	const load = { seconds: 5, threads: [{ name: 'actors', actors: [], waitingForCpu: 0, ...thread }], bottleneck, isUndecided: false };
	const member = { ...row([HOT], 0), state: { ...row([HOT], 0).state, load } };
	const floods = new Floods();
	floods.record(member.state, 0);
	return floods.find([member]).map(({ address }) => address);
}

test('dashboard: floods: only a lasting bottleneck on a CPU counts, not a burst or a wait for the disk', () => {
	const found = [
		findWithLoad({ busy: 1, working: 1 }, true),
		findWithLoad({ busy: 1, working: 1 }, false),
		findWithLoad({ busy: 1, working: 0.2 }, true),
	];
	assert.deepEqual(found, [[HOT.address], [], []]);
});
