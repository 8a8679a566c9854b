import assert from 'node:assert/strict';
import { test } from 'node:test';
import { measuredAlerts } from '../../../../src/clients/dashboard/alerts/measured-alerts.ts';
import { readSamples, type Scrape } from '../../../../src/clients/status/metric-lines.ts';
import type { ClusterState, MemberState } from '../../../../src/protocol/interfaces/dashboard-state.ts';

const MEBIBYTE = 2 ** 20;
const PUT = 'grpc_type="unary",grpc_service="etcdserverpb.KV",grpc_method="Put"';

function cluster(state: Partial<MemberState> = {}): ClusterState {
	const identity = { version: '', startedAt: 0, role: 'leader', term: 1, leader: 'a', learner: false, heartbeatMs: 100, electionMs: 1_000 } as const;
	const counters = { lastIndex: 0, commit: 0, applied: 0, revision: 0, fileBytes: 100, usedBytes: 100, quotaBytes: 1_000 * MEBIBYTE };
	const lists = { alarms: [], links: [], progress: [], elections: [], slow: { minute: [], hour: [] }, metrics: [] };
	const memberState: MemberState = { id: 'a', ...identity, ...counters, ...lists, ...state };
	const member = { id: 'a', name: 'm1', peerUrls: [], clientUrls: [], learner: false, isSelf: true, state: memberState, ageMs: 0, isStale: false };
	return { clusterId: 'c', at: 0, writes: false, members: [member], alerts: [], causes: [] };
}

/** Returns the alerts for a member whose metrics changed from `from` to `to` in twenty seconds. */
function found(from: readonly string[], to: readonly string[], state: Partial<MemberState> = {}): readonly string[] {
	const scrapes: readonly Scrape[] = [
		{ at: 0, samples: readSamples(from) },
		{ at: 20_000, samples: readSamples(to) },
	];
	return measuredAlerts(cluster(state), new Map([['a', scrapes]])).map(({ name, severity }) => `${name} ${severity}`);
}

/** Builds histogram lines from cumulative counts by upper bound. */
function buckets(name: string, labels: string, counts: Readonly<Record<string, number>>): readonly string[] {
	return Object.entries(counts).map(([bound, count]) => `${name}_bucket{${labels === '' ? '' : `${labels},`}le="${bound}"} ${count}`);
}

test('dashboard alerts: measured: failed requests are a warning above 1 % and critical above 5 %', () => {
	const handled = (ok: number, failed: number) => [
		`grpc_server_handled_total{${PUT},grpc_code="OK"} ${ok}`,
		`grpc_server_handled_total{${PUT},grpc_code="Unavailable"} ${failed}`,
	];
	assert.deepEqual(found(handled(100, 0), handled(1_100, 10)), []);
	assert.deepEqual(found(handled(100, 0), handled(1_100, 20)), ['etcdHighNumberOfFailedGRPCRequests warning']);
	assert.deepEqual(found(handled(100, 0), handled(1_100, 100)), ['etcdHighNumberOfFailedGRPCRequests critical']);
	assert.deepEqual(found(handled(100, 0), handled(101, 3)), []);
});

test('dashboard alerts: measured: slow unary requests raise an alert, and slow streams do not', () => {
	const slow = (type: string) => [
		`grpc_server_handled_total{${PUT},grpc_code="OK"} 100`,
		...buckets('grpc_server_handling_seconds', PUT.replace('unary', type), { '0.1': 50, '0.5': 100, '+Inf': 100 }),
	];
	assert.deepEqual(found([], slow('unary')), ['etcdGRPCRequestsSlow critical']);
	assert.deepEqual(found([], slow('bidi_stream')), []);
});

function slowCalls(method: string, slow: number) {
	const labels = PUT.replace('Put', method);
	return [
		`grpc_server_handled_total{${labels},grpc_code="OK"} 30`,
		...buckets('grpc_server_handling_seconds', labels, { '0.1': 30 - slow, '0.5': 30, '+Inf': 30 }),
	];
}

test('dashboard alerts: measured: a single slow request raises no alert', () => {
	assert.deepEqual(found([], slowCalls('Range', 1)), []);
});

test('dashboard alerts: measured: several slow methods raise one alert', () => {
	assert.deepEqual(found([], [...slowCalls('Range', 10), ...slowCalls('Put', 10)]), ['etcdGRPCRequestsSlow critical']);
});

test('dashboard alerts: measured: slow fsyncs and commits count only within the observed window', () => {
	const fsync = (bound: string) => buckets('etcd_disk_wal_fsync_duration_seconds', '', { [bound]: 90, '4': 100, '+Inf': 100 });
	assert.deepEqual(found([], fsync('0.1')), ['etcdHighFsyncDurations critical']);
	assert.deepEqual(found(fsync('0.1'), fsync('0.1')), []);
	const commit = buckets('etcd_disk_backend_commit_duration_seconds', '', { '0.2': 90, '0.4': 100, '+Inf': 100 });
	assert.deepEqual(found([], commit), ['etcdHighCommitDurations warning']);
});

test('dashboard alerts: measured: failed proposals raise an alert by their rate', () => {
	const failed = (count: number) => [`etcd_server_proposals_failed_total ${count}`];
	assert.deepEqual(found(failed(1_000), failed(1_100)), []);
	assert.deepEqual(found(failed(1_000), failed(1_120)), ['etcdHighNumberOfFailedProposals warning']);
});

test('dashboard alerts: measured: growth that would reach the quota within four hours raises an alert', () => {
	const used = (mebibytes: number) => [`etcd_mvcc_db_total_size_in_use_in_bytes ${mebibytes * MEBIBYTE}`];
	assert.deepEqual(found(used(100), used(101)), []);
	assert.deepEqual(found(used(100), used(102)), ['etcdExcessiveDatabaseGrowth warning']);
	assert.deepEqual(found(used(100), used(102), { quotaBytes: -1 }), []);
});

test('dashboard alerts: measured: a large file that is less than half used raises an alert', () => {
	assert.deepEqual(found([], [], { usedBytes: 101 * MEBIBYTE, fileBytes: 203 * MEBIBYTE }), ['etcdDatabaseHighFragmentationRatio warning']);
	assert.deepEqual(found([], [], { usedBytes: 99 * MEBIBYTE, fileBytes: 203 * MEBIBYTE }), []);
});

test('dashboard alerts: measured: the remedy for slow requests names the breakdown only for writes, and the CPU if that is short', () => {
	const remedyFor = (method: string, state: Partial<MemberState> = {}): string => {
		const labels = PUT.replace('Put', method);
		const lines = [`grpc_server_handled_total{${labels},grpc_code="OK"} 100`, ...buckets('grpc_server_handling_seconds', labels, { '1': 100 })];
		const scrapes = [[], lines].map((each, i) => ({ at: 20_000 * i, samples: readSamples(each) }));
		return measuredAlerts(cluster(state), new Map([['a', scrapes]]))[0]?.remedy ?? '';
	};
	assert.match(remedyFor('Put'), /breakdown/);
	assert.match(remedyFor('Range'), /^check the keys and clients/);
	assert.match(remedyFor('Put', { isShortOfCpu: true }), /CPU/);
});

test('dashboard alerts: measured: background writes that are behind for most of the time raise a warning', () => {
	const behind = (seconds: number) => [`quorate_disk_write_back_behind_seconds_total ${seconds}`];
	assert.deepEqual(found(behind(100), behind(105)), []);
	assert.deepEqual(found(behind(100), behind(115)), ['quorateBackgroundWritesBehind warning']);
});
