/** The decisions of a StatefulSet's pods, in the situations that are hard to arrange with real processes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Slot } from '../../../../src/base/brand.ts';
import { loadConfig } from '../../../../src/config/load.ts';
import { isQuorumLost, memberChanges, updatedRecord } from '../../../../src/services/statefulset/leader-plan.ts';
import { Pods } from '../../../../src/services/statefulset/pods.ts';
import { type ClusterRecord, supersedeOthers } from '../../../../src/services/statefulset/record.ts';
import { planWhenEmpty, planWithData } from '../../../../src/services/statefulset/startup-plan.ts';
import { planStop } from '../../../../src/services/statefulset/stop-plan.ts';

const urlOf = (ordinal: number) => `https://q-${ordinal}.q-peers.ns.svc:2380`;
const pod = (ordinal: number) => new Pods({ statefulset: 'q', name: `q-${ordinal}`, initialAdvertisePeerUrls: [urlOf(ordinal)] });
const member = (ordinal: number, id: string, more = {}) => ({
	id,
	slot: (ordinal + 1) as Slot,
	name: `q-${ordinal}`,
	peerUrls: [urlOf(ordinal)],
	clientUrls: [],
	learner: false,
	...more,
});
const report = (...members: ReturnType<typeof member>[]) => ({ clusterId: 'c1', members });
const whenEmpty = (ordinal: number, record: ClusterRecord, ...reports: ReturnType<typeof report>[]) =>
	planWhenEmpty(pod(ordinal), { record, replicas: 3, reports });

const ALL_EMPTY = { 'q-0': 'empty', 'q-1': 'empty', 'q-2': 'empty' };
const RUNNING = { 'cluster-id': 'c1', 'q-0': 'member a0', 'q-1': 'member a1', 'q-2': 'member a2' };
const MEMBERS = [member(0, 'a0'), member(1, 'a1'), member(2, 'a2')];
const LEADING = { clusterId: 'c1', members: MEMBERS, removedIds: [], record: RUNNING, replicas: 3 };

test('statefulset: founding: of all combinations of pod states, only the one with every volume empty lets the first pod found', () => {
	const states = [undefined, 'empty', 'member a', 'lost a', 'removed a', 'superseded a', 'garbage'];
	const records = states.flatMap((a) => states.flatMap((b) => states.map((c) => ({ 'q-0': a, 'q-1': b, 'q-2': c }) as ClusterRecord)));
	const founders = [...records, ...records.map((record) => ({ ...record, 'cluster-id': 'c1' }))].flatMap((record) =>
		[0, 1, 2].filter((ordinal) => whenEmpty(ordinal, record).kind === 'found').map((ordinal) => [ordinal, record]),
	);
	assert.deepEqual(founders, [[0, ALL_EMPTY]]);
});

test('statefulset: founding: a responding peer prevents it, whatever the record says', () => {
	assert.equal(whenEmpty(0, ALL_EMPTY, report(member(1, 'a1'))).kind, 'wait');
});

test('statefulset: joining: an ID that the pod has used is not taken again, even if a lagging peer lists it as not started', () => {
	assert.equal(whenEmpty(1, { ...RUNNING, 'q-1': 'lost a1' }, report(member(1, 'a1', { name: '' }))).kind, 'wait');
});

test('statefulset: joining: the pod waits while the peers disagree on its new ID', () => {
	const reports = ['b1', 'b2'].map((id) => report(member(1, id, { name: '' })));
	assert.equal(whenEmpty(1, { ...RUNNING, 'q-1': 'removed a1' }, ...reports).kind, 'wait');
});

test('statefulset: joining: peers of another cluster are ignored', () => {
	const other = { ...report(member(1, 'b1', { name: '' })), clusterId: 'c2' };
	assert.equal(whenEmpty(1, { ...RUNNING, 'q-1': 'removed a1' }, other).kind, 'wait');
});

test('statefulset: restore: it waits while any pod has data', () => {
	const record = { ...RUNNING, 'q-0': 'lost a0', 'q-1': 'lost a1', 'restore-from': 'latest' };
	assert.deepEqual([whenEmpty(0, record).kind, whenEmpty(0, { ...record, 'q-2': 'lost a2' }).kind], ['wait', 'restore']);
});

test('statefulset: startup: a volume of another cluster does not start', () => {
	assert.equal(planWithData(pod(1), { clusterId: 'c2', memberId: 'b1' }, RUNNING).kind, 'wait');
});

test('statefulset: startup: a volume that returns after a recovery is set aside, even if its pod has rejoined since', () => {
	const step = planWithData(pod(1), { clusterId: 'c1', memberId: 'a1' }, { ...supersedeOthers(RUNNING, 'q-0'), 'q-1': 'member b1' });
	assert.deepEqual(step, { kind: 'set_aside', state: 'superseded' });
});

test('statefulset: leader: members that are not pods of the set are left alone', () => {
	const others = ['https://q-7.elsewhere:2380', 'https://q-07.q-peers.ns.svc:2380'].map((url, i) => member(7, `b${i}`, { peerUrls: [url] }));
	assert.deepEqual(memberChanges(pod(0), { ...LEADING, members: [...MEMBERS, ...others] }), []);
});

test('statefulset: leader: an outdated report of a lost volume does not remove the new member', () => {
	assert.deepEqual(memberChanges(pod(0), { ...LEADING, record: { ...RUNNING, 'q-1': 'lost 99' } }), []);
});

test('statefulset: leader: a recreated ConfigMap is filled again', () => {
	assert.deepEqual(updatedRecord(pod(0), { ...LEADING, record: {} }), RUNNING);
});

test('statefulset: a learner does not count toward the quorum', () => {
	const members = [member(0, 'a0'), member(1, 'a1', { learner: true }), member(2, 'a2')];
	const record = { ...RUNNING, 'q-2': 'lost a2' };
	assert.deepEqual([isQuorumLost(MEMBERS, record), isQuorumLost(members, record)], [false, true]);
});

test('statefulset: a survivor that missed the replacement of the other members still finds the quorum lost', () => {
	assert.ok(isQuorumLost(MEMBERS, { ...RUNNING, 'q-1': 'lost b1', 'q-2': 'lost b2' }));
});

for (const [flag, line] of [
	['--name=other-0', '--name: "other-0" must be the name of a pod of --statefulset, such as q-0'],
	['--initial-advertise-peer-urls=http://10.0.0.1:2380', "must be one URL with the pod's DNS name"],
	[`--initial-cluster=q-0=${urlOf(0)}`, 'cannot be combined with --statefulset'],
	['--wal-dir=wal', 'cannot be combined with --statefulset'],
] as const) {
	test(`statefulset: options: ${flag} is refused`, () => {
		const flags = ['--statefulset=q', '--name=q-0', `--initial-advertise-peer-urls=${urlOf(0)}`, flag];
		const loaded = loadConfig(flags, {}, () => ({ ok: false, problem: 'unused' }));
		assert.ok(loaded.kind === 'error' && loaded.line.includes(line), JSON.stringify(loaded));
	});
}

test('statefulset: leader: a surplus member that still responds is left to remove itself', () => {
	assert.deepEqual(memberChanges(pod(0), { ...LEADING, replicas: 1 }, [1, 2]), [
		{ kind: 'remove', pod: 'q-2', memberId: 'a2', reason: 'scaled_down' },
	]);
});

const withLearner = (ordinal: number) => MEMBERS.with(ordinal, member(ordinal, `a${ordinal}`, { learner: true }));
const STOPS = [
	['the set keeps its size', { ordinal: 2, members: MEMBERS, replicas: 3 }, 'stop'],
	['another is a learner', { ordinal: 1, members: withLearner(2), replicas: 3 }, 'stop'],
	['surplus pods are still voters', { ordinal: 0, members: MEMBERS, replicas: 1 }, 'wait'],
	['it is a learner during a scale-down', { ordinal: 0, members: withLearner(0), replicas: 1 }, 'stop'],
	['only a learner is surplus', { ordinal: 0, members: withLearner(2), replicas: 2 }, 'stop'],
	['it is surplus', { ordinal: 2, members: MEMBERS, replicas: 1 }, 'leave'],
	['it has been removed', { ordinal: 2, members: MEMBERS.slice(0, 2), replicas: 1 }, 'stop'],
	['the set is scaled to zero', { ordinal: 2, members: MEMBERS, replicas: 0 }, 'stop'],
] as const;

for (const [situation, { ordinal, members, replicas }, expected] of STOPS) {
	test(`statefulset: SIGTERM: if ${situation}, the pod's step is to ${expected}`, () => {
		assert.equal(planStop(pod(ordinal), members, replicas), expected);
	});
}
