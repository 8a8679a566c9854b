import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LinkState, MemberRow, MemberState } from '../../../../src/protocol/interfaces/dashboard-state.ts';
import { SlowCauses } from '../../../../src/server/dashboard/slow-causes.ts';

const HOUR = { count: 9, p50: 1, p99: 1, maximum: 1, late: 0, lost: 0 };
const TCP = { sent: 9, retransmitted: 0, spurious: 0, rttMs: 1, lossShare: 0, isLossy: false, hasLowRto: true };

function link(id: string, latest: number, unanswered: number | null = null): LinkState {
	const window = { current: latest, count: 9, p50: latest, p99: latest, maximum: latest, jitter: 0, latest, hour: HOUR };
	return { id, ...window, unanswered, isLate: false, isUp: true, losses: 0 };
}

function report(
	id: string,
	{ fsyncs = 0, seconds = 0, links = [] as readonly LinkState[], role = 'follower' as MemberState['role'] } = {},
): MemberState {
	const metrics = [`etcd_disk_wal_fsync_duration_seconds_sum ${seconds}`, `etcd_disk_wal_fsync_duration_seconds_count ${fsyncs}`];
	const counters = { lastIndex: 0, commit: 0, applied: 0, revision: 0, fileBytes: 0, usedBytes: 0, quotaBytes: 0 };
	const lists = { alarms: [], links, progress: [], elections: [], slow: { minute: [], hour: [] }, metrics };
	const identity = { version: '', startedAt: 0, role, term: 1, leader: '', learner: false, heartbeatMs: 100, electionMs: 1_000 };
	return { id, ...identity, ...counters, ...lists };
}

function row(state: MemberState, isStale = false): MemberRow {
	return { id: state.id, name: state.id, peerUrls: [], clientUrls: [], learner: false, isSelf: false, state, ageMs: 0, isStale };
}

test('api: slow causes: an outlier link is attributed to the network, and a pending probe counts immediately', () => {
	const causes = new SlowCauses();
	const leader = (links: readonly LinkState[]) => [row(report('a', { role: 'leader', links })), row(report('b')), row(report('c'))];
	assert.deepEqual(causes.find(leader([link('b', 81), link('c', 1)])), [{ member: 'b', cause: 'network', milliseconds: 81, isBypassed: true }]);
	assert.deepEqual(causes.find(leader([link('b', 1), link('c', 1, 90)])), [{ member: 'c', cause: 'network', milliseconds: 90, isBypassed: true }]);
});

test('api: slow causes: no member is at fault if all are far apart', () => {
	assert.deepEqual(new SlowCauses().find([row(report('a', { role: 'leader', links: [link('b', 81), link('c', 70)] }))]), []);
});

test("api: slow causes: only the leader's links are considered", () => {
	assert.deepEqual(new SlowCauses().find([row(report('a', { links: [link('b', 81), link('c', 1)] }))]), []);
});

test('api: slow causes: a disk is judged by its recent fsyncs, not by the lifetime mean', () => {
	const causes = new SlowCauses();
	const find = () => causes.find([row(report('a')), row(report('b'))]);
	causes.record(report('a', { fsyncs: 1_000_000, seconds: 1_000 }), 0);
	causes.record(report('b', { fsyncs: 1_000_000, seconds: 1_000 }), 0);
	causes.record(report('a', { fsyncs: 1_000_100, seconds: 1_005 }), 1_000);
	causes.record(report('b', { fsyncs: 1_000_100, seconds: 1_000.1 }), 1_000);
	assert.deepEqual(find(), [{ member: 'a', cause: 'disk', milliseconds: 50, isBypassed: false }]);
	for (let second = 2; second <= 8; second++) {
		causes.record(report('a', { fsyncs: 1_000_000 + second * 100, seconds: 1_005 + second / 1_000 }), second * 1_000);
		causes.record(report('b', { fsyncs: 1_000_000 + second * 100, seconds: 1_000 + second / 1_000 }), second * 1_000);
	}
	assert.deepEqual(find(), []);
});

test('api: slow causes: a restarted member is judged only by its reports since the restart', () => {
	const causes = new SlowCauses();
	causes.record(report('a', { fsyncs: 1_000, seconds: 900 }), 0);
	causes.record(report('a', { fsyncs: 10, seconds: 0.01 }), 1_000);
	causes.record(report('a', { fsyncs: 20, seconds: 0.02 }), 2_000);
	assert.deepEqual(causes.find([row(report('a'))]), []);
});

test("api: slow causes: commits bypass the leader's slow disk only while the followers alone form a quorum", () => {
	const causes = new SlowCauses();
	for (const [id, seconds] of [
		['a', 5],
		['b', 0.1],
	] as const) {
		causes.record(report(id), 0);
		causes.record(report(id, { fsyncs: 100, seconds }), 1_000);
	}
	const isBypassed = (links: readonly LinkState[]): boolean | undefined =>
		causes.find([row(report('a', { role: 'leader', links })), row(report('b')), row(report('c'))])[0]?.isBypassed;
	assert.deepEqual([isBypassed([link('b', 1), link('c', 1)]), isBypassed([link('b', 1)])], [true, false]);
});

test('api: slow causes: a latency that waiting for a CPU explains is blamed on neither the network nor the disk', () => {
	const found = (cpuWaitMs: number): readonly string[] => {
		const causes = new SlowCauses();
		causes.record(report('c'), 0);
		causes.record(report('c', { fsyncs: 10, seconds: 0.5 }), 1_000);
		const states = [report('a', { role: 'leader', links: [link('b', 81), link('c', 1)] }), report('b'), report('c')];
		return causes.find(states.map((state) => row({ ...state, cpuWaitMs }))).map(({ cause }) => cause);
	};
	assert.deepEqual([found(20), found(6)], [[], ['network', 'disk']]);
});

test("api: slow causes: a high RTT is attributed to a busy member only if the kernel's RTT is low", () => {
	const causeOf = ({ rttMs, busy }: { readonly rttMs: number; readonly busy: number }) => {
		const tcp = { ...TCP, rttMs };
		const leader = report('a', { role: 'leader', links: [{ ...link('b', 81), tcp }, link('c', 1)] });
		return new SlowCauses().find([row(leader)], () => busy)[0]?.cause;
	};
	assert.equal(causeOf({ rttMs: 9, busy: 1 }), 'load');
	assert.equal(causeOf({ rttMs: 80, busy: 1 }), 'network');
	assert.equal(causeOf({ rttMs: 1, busy: 0 }), 'network');
});

test('api: slow causes: the network is not blamed for a starved member, or for a pending probe that the kernel does not confirm', () => {
	const causeOf = (toB: LinkState, b: MemberRow) =>
		new SlowCauses().find([row(report('a', { role: 'leader', links: [{ ...toB, tcp: TCP }, link('c', 1)] })), b])[0]?.cause;
	assert.equal(causeOf(link('b', 81), row({ ...report('b'), isShortOfCpu: true, isCpuThrottled: true })), 'load');
	assert.equal(causeOf(link('b', 81), row(report('b'), true)), 'load');
	assert.equal(causeOf(link('b', 1, 90), row(report('b'))), undefined);
});

test("api: slow causes: the network is not blamed for a starved member whose delayed ACKs raise the kernel's RTT", () => {
	const leader = report('a', { role: 'leader', links: [{ ...link('b', 81), tcp: { ...TCP, rttMs: 45 } }, link('c', 1)] });
	const causeAt = (cpuWaitMs: number) => new SlowCauses().find([row(leader), row({ ...report('b'), cpuWaitMs })])[0]?.cause;
	assert.deepEqual([causeAt(12), causeAt(1)], ['load', 'network']);
});
