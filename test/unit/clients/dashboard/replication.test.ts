import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readSamples, type Scrape } from '../../../../src/base/text/metric-lines.ts';
import { replicationOf } from '../../../../src/clients/dashboard/latency/replication.ts';
import { describeCause, writeLatencyOf, writeStagesOf } from '../../../../src/clients/dashboard/latency/write-latency.ts';
import type { ClusterState, LinkState, MemberRow, SlowCause } from '../../../../src/protocol/interfaces/dashboard-state.ts';

const HOUR = { count: 9, p50: 1, p99: 1, maximum: 1, late: 0, lost: 0 };

function link(id: string, latest: number, isLate = false): LinkState {
	const window = { current: latest, count: 9, p50: latest, p99: latest, maximum: latest, jitter: 0, latest, hour: HOUR };
	return { id, ...window, unanswered: null, isLate, isUp: true, losses: 0 };
}

/** "a" is the leader, and "f" is a learner. */
function cluster(links: readonly LinkState[], causes: readonly SlowCause[] = []): ClusterState {
	const members = ['a', ...links.map(({ id }) => id)].map((id): MemberRow => {
		const identity = { version: '', startedAt: 0, role: id === 'a' ? 'leader' : 'follower', term: 1, leader: 'a', learner: false } as const;
		const counters = {
			heartbeatMs: 100,
			electionMs: 1_000,
			lastIndex: 0,
			commit: 0,
			applied: 0,
			revision: 0,
			fileBytes: 0,
			usedBytes: 0,
			quotaBytes: 0,
		};
		const lists = { alarms: [], links: id === 'a' ? links : [], progress: [], elections: [], slow: { minute: [], hour: [] }, metrics: [] };
		const state = { id, ...identity, ...counters, ...lists };
		return { id, name: id, peerUrls: [], clientUrls: [], learner: id === 'f', isSelf: id === 'a', state, ageMs: 0, isStale: false };
	});
	return { clusterId: 'c', at: 0, writes: false, members, alerts: [], causes };
}

/** The leader's metrics for "b" over one second: ten batches, each acknowledged after `milliseconds`. */
function measured(milliseconds: number): ReadonlyMap<string, readonly Scrape[]> {
	const name = 'quorate_append_acknowledged_seconds';
	const slot = 'quorate_member_slot{slot="2",id="b",name="b"} 1';
	const scrape = (at: number, count: number): Scrape => ({
		at,
		samples: readSamples([slot, `${name}_count{slot="2"} ${count}`, `${name}_sum{slot="2"} ${(count * milliseconds) / 1_000}`]),
	});
	return new Map([['a', [scrape(0, 10), scrape(1_000, 20)]]]);
}

test('dashboard: replication: a commit waits for the slowest follower of the fastest quorum, ignoring learners and unresponsive members', () => {
	const { slowest, next } = replicationOf(cluster([link('b', 80), link('c', 2), link('d', 1, true), link('e', 5), link('f', 1)]), new Map());
	assert.deepEqual([slowest?.member.id, next?.member.id, next?.milliseconds], ['e', 'b', 80]);
});

test('dashboard: replication: the measured write latency takes precedence over the RTT', () => {
	const { slowest, next } = replicationOf(cluster([link('b', 1), link('c', 3)]), measured(50));
	assert.deepEqual([slowest?.member.id, next?.milliseconds], ['c', 50]);
});

test('dashboard: replication: without a quorum, no follower completes it', () => {
	assert.equal(replicationOf(cluster([link('b', 1, true), link('c', 1, true)]), new Map()).slowest, null);
});

test('dashboard: replication: a slow disk is not attributed to the network, although it also delays probes', () => {
	const causes = [{ member: 'b', cause: 'disk', milliseconds: 50 }] as const;
	const replication = replicationOf(cluster([link('b', 60), link('c', 1)], causes), measured(80));
	const stages = replication.followers.find(({ member }) => member.id === 'b')?.stages;
	assert.deepEqual(
		stages?.map(({ title, milliseconds }) => [title, milliseconds]),
		[
			['network RTT', 1],
			['disk fsync', 79],
			['queueing', 0],
		],
	);
});

/** The leader's metrics over one second: ten fsyncs of 50 ms. */
function slowLeaderDisk(): ReadonlyMap<string, readonly Scrape[]> {
	const name = 'etcd_disk_wal_fsync_duration_seconds';
	const scrape = (at: number, count: number): Scrape => ({ at, samples: readSamples([`${name}_count ${count}`, `${name}_sum ${count / 20}`]) });
	return new Map([['a', [scrape(0, 10), scrape(1_000, 20)]]]);
}

test("dashboard: replication: one more follower completes the quorum if it is faster than the leader's fsync", () => {
	const { slowest, slowLeader } = replicationOf(cluster([link('b', 1), link('c', 3)]), slowLeaderDisk());
	assert.deepEqual([slowest?.member.id, slowLeader?.isAwaited], ['c', false]);
});

test("dashboard: replication: commits wait for the leader's slow fsync if the followers alone are no quorum", () => {
	const { slowest, slowLeader } = replicationOf(cluster([link('b', 1), link('c', 3, true)]), slowLeaderDisk());
	assert.deepEqual([slowest?.member.id, slowLeader?.isAwaited], ['b', true]);
});

test("dashboard: replication: a follower's RTT excludes its fsync, and is unknown while it does not respond", () => {
	const { followers } = replicationOf(cluster([link('b', 1), link('c', 3, true)]), measured(50));
	assert.deepEqual(
		followers.map(({ rttMilliseconds }) => rttMilliseconds),
		[1, null],
	);
});

/** The leader's metrics before and after one write, which spent 40 ms in `stage`. */
function oneWrite(stage: string): ReadonlyMap<string, readonly Scrape[]> {
	const name = 'quorate_write_stage_seconds';
	const samples = readSamples([`${name}_count{stage="${stage}"} 1`, `${name}_sum{stage="${stage}"} 0.04`]);
	const before = { at: 0, samples: new Map() };
	return new Map([['a', [before, { at: 1_000, samples }]]]);
}

/** Returns the cause of a measured write latency, and otherwise the kind of the result. */
function summarize(state: ClusterState, scrapes: ReadonlyMap<string, readonly Scrape[]>): string {
	const replication = replicationOf(state, scrapes);
	const latency = writeLatencyOf(state, scrapes, replication);
	return latency.kind === 'measured' ? describeCause(latency.stages, replication) : latency.kind;
}

test('dashboard: write latency: a quorum wait is attributed to the follower that completes the quorum', () => {
	assert.match(summarize(cluster([link('b', 80), link('c', 40)]), oneWrite('quorum')), /waiting for c .* network RTT/);
});

test('dashboard: write latency: a single voter needs no follower', () => {
	assert.match(summarize(cluster([link('f', 1, true)]), oneWrite('flush')), /the leader's disk/);
});

test('dashboard: write latency: no figure is shown without a quorum, although the leader still fsyncs', () => {
	assert.equal(summarize(cluster([link('b', 1, true), link('c', 1, true)]), oneWrite('flush')), 'unavailable');
});

test('dashboard: write latency: a cluster is reported as idle only after two scrapes', () => {
	const scrape = { at: 0, samples: new Map() };
	assert.equal(summarize(cluster([]), new Map([['a', [scrape]]])), 'pending');
	assert.equal(summarize(cluster([]), new Map([['a', [scrape, scrape]]])), 'idle');
});

test('dashboard: write latency: a stage that was not measured is omitted instead of shown as zero', () => {
	assert.deepEqual(writeStagesOf(oneWrite('flush').get('a') ?? []), [{ kind: 'flush', title: 'disk fsync', milliseconds: 40 }]);
});
