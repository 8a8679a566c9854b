/** Pods with --statefulset manage their own membership. The tests share one cluster and run in order. Each leaves three voters. */
// Tier: extended
// Needs: linux
import assert from 'node:assert/strict';
import { existsSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, before, test } from 'node:test';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { mustEtcdctl } from '../../support/clients/etcdctl.ts';
import { quorateCtl } from '../../support/clients/quorate-ctl.ts';
import { delay, eventually } from '../../support/eventually.ts';
import { fullTest } from '../../support/full-form.ts';
import { MockStatefulSet } from '../../support/pods/statefulset.ts';

const QUORUM_LOST = 'the cluster has lost its quorum';
const GRACE_PERIOD_MS = 60_000;
const BUMP = 1_000_000_000;

let set: MockStatefulSet;
let ids: readonly string[];

before(async () => {
	set = await MockStatefulSet.create([`--backup-target=${makeTempDirectory('backups')}`]);
});
after(() => set.close());
afterEach((context) => {
	if (!(context as { passed?: boolean }).passed) {
		console.log(set.pods.map(({ lines }) => lines.slice(-25).join('\n')).join('\n\n'));
	}
});

/** Waits for the voters, and checks that each has the key that the first test wrote. */
async function settle(): Promise<void> {
	ids = await set.settled();
	for (const ordinal of ids.keys()) {
		assert.equal(await set.pod(ordinal).client.get('kept'), 'yes');
	}
}

async function killFirstPod(): Promise<void> {
	await set.stop(0, 'SIGKILL');
	await eventually(() => set.pod(1).client.put('kept', 'yes'), { what: 'a leader' });
	// The leader counts a member as active for an election timeout after its last response.
	await delay(3_000);
}

async function assertStopped(ordinal: number): Promise<void> {
	await eventually(() => !set.pod(ordinal).isRunning, { what: `q-${ordinal} to stop`, withinMs: GRACE_PERIOD_MS });
	assert.equal((await set.pod(ordinal).ended).code, 0);
}

test('cluster: statefulset: the cluster is founded once all pods have started, even if its record is written late', async () => {
	set.delaysFounding = true;
	const waiting = set.logs(0, 'Not started yet: q-2');
	const scaled = set.scale(3);
	await Promise.all([scaled, set.stop(2, 'SIGKILL'), waiting]);
	assert.equal(set.record['cluster-id'], undefined);
	set.start(2);
	ids = await set.settled();
	await set.pod(0).client.put('kept', 'yes');
	assert.deepEqual(
		['q-0', 'q-1', 'q-2'].map((pod) => set.record[pod]),
		ids.map((id) => `member ${id}`),
	);
});

test('cluster: statefulset: the first pod rejoins as a new member after it loses its volume', async () => {
	const before = ids;
	await set.loseVolumes(0);
	await settle();
	assert.notEqual(ids[0], before[0]);
	assert.deepEqual(ids.slice(1), before.slice(1));
});

test('cluster: statefulset: scaling from three to one keeps the quorum, and the old volumes rejoin later', async () => {
	await set.scale(1);
	await settle();
	await set.scale(3);
	await settle();
	assert.ok(!existsSync(join(set.volume(1), 'data.removed')));
});

test('cluster: statefulset: a pod stops after SIGTERM although another pod is down', async () => {
	await killFirstPod();
	void set.stop(2);
	await assertStopped(2);
	await set.scale(3);
	await settle();
});

test('cluster: statefulset: after two volumes are lost, the pods wait and print the commands that rebuild the cluster', async () => {
	const lines = Promise.all([0, 2].map((ordinal) => set.logs(ordinal, QUORUM_LOST)));
	const clusterId = set.record['cluster-id'];
	await set.loseVolumes(0, 1);
	for (const line of await lines) {
		assert.ok(line.includes("kubectl patch configmap q-cluster -p 'data: {recover-from: q-2}'; kubectl delete pod q-2"), line);
	}
	set.record = { ...set.record, 'recover-from': 'q-2' };
	await set.stop(2);
	set.start(2);
	await settle();
	assert.ok((await set.pod(0).client.status()).revision > BUMP);
	assert.deepEqual([set.record['cluster-id'], set.record['recover-from']], [clusterId, undefined]);
});

fullTest('cluster: statefulset: scaling to five and back leaves the first three members', async () => {
	const before = ids;
	await set.scale(5);
	await settle();
	await set.scale(3);
	await settle();
	assert.deepEqual(ids, before);
});

fullTest('cluster: statefulset: the leader removes surplus pods that were killed', async () => {
	await set.scale(5);
	await settle();
	await Promise.all([set.stop(3, 'SIGKILL'), set.stop(4, 'SIGKILL')]);
	await set.scale(3);
	await settle();
	assert.equal(ids.length, 3);
});

for (const status of [503, 403]) {
	fullTest(`cluster: statefulset: surplus pods leave although the Kubernetes API briefly responds with ${status} when they stop`, async () => {
		set.failureStatus = status;
		const failures = Promise.all([1, 2].map((ordinal) => set.logs(ordinal, 'GET statefulsets/q/scale')));
		const scaled = set.scale(1);
		await failures;
		set.failureStatus = null;
		await scaled;
		await settle();
		await set.scale(3);
		await settle();
	});
}

fullTest('cluster: statefulset: the last pod has a quorum after it restarts during a scale-down', async () => {
	await Promise.all([set.scale(1), set.stop(0)]);
	set.start(0);
	await settle();
	await set.scale(3);
	await settle();
});

fullTest('cluster: statefulset: surplus pods that cannot leave stop anyway, and the last pod logs how to restore the quorum', async () => {
	await killFirstPod();
	void set.scale(1);
	await Promise.all([set.stop(0, 'SIGKILL'), assertStopped(1), assertStopped(2)]);
	await Promise.all([set.logs(0, 'kubectl scale statefulset q --replicas 3'), set.start(0)]);
	await set.scale(3);
	await settle();
});

fullTest('cluster: statefulset: scaling to zero keeps the members, and they start while the Kubernetes API is down', async () => {
	const before = ids;
	await set.scale(0);
	set.failureStatus = 503;
	await set.scale(3);
	await settle().finally(() => {
		set.failureStatus = null;
	});
	assert.deepEqual(ids, before);
});

fullTest('cluster: statefulset: the quorum returns if the original volumes are attached again', async () => {
	const before = ids;
	await set.scale(0);
	for (const ordinal of [0, 1]) {
		renameSync(set.volume(ordinal), `${set.volume(ordinal)}.detached`);
	}
	await Promise.all([set.logs(2, QUORUM_LOST), set.scale(3)]);
	await set.scale(0);
	for (const ordinal of [0, 1]) {
		rmSync(set.volume(ordinal), { recursive: true });
		renameSync(`${set.volume(ordinal)}.detached`, set.volume(ordinal));
	}
	await set.scale(3);
	await settle();
	assert.equal(ids[2], before[2]);
});

fullTest('cluster: statefulset: recover-from is ignored while a majority has data', async () => {
	const before = ids;
	set.record = { ...set.record, 'recover-from': 'q-1' };
	await set.stop(1);
	await Promise.all([set.logs(1, 'ignored recover-from'), set.start(1)]);
	await settle();
	assert.deepEqual(ids, before);
});

fullTest('cluster: statefulset: the first pod does not found a cluster if it loses its volume together with the ConfigMap', async () => {
	const clusterId = set.record['cluster-id'];
	await set.scale(0);
	set.record = {};
	rmSync(set.volume(0), { recursive: true });
	await Promise.all([set.scale(3), set.stop(1, 'SIGKILL'), set.stop(2, 'SIGKILL'), set.logs(0, 'Not started yet: q-1, q-2')]);
	await set.scale(3);
	await settle();
	assert.equal(set.record['cluster-id'], clusterId);
});

fullTest('cluster: statefulset: a member that the operator removes is rebuilt', async () => {
	const before = ids;
	await eventually(() => mustEtcdctl([set.pod(0).clientUrl], ['member', 'remove', before[1] ?? '']), { what: 'the removal' });
	await settle();
	assert.notEqual(ids[1], before[1]);
});

fullTest('cluster: statefulset: after all volumes are lost, the pods wait until the operator names a backup', async () => {
	const made = await quorateCtl(set.pod(0).clientUrl, ['backup', 'now', '--command-timeout=300s']);
	assert.equal(made.code, 0, made.stderr);
	const clusterId = set.record['cluster-id'];
	await Promise.all([set.logs(0, "'data: {restore-from: latest}'"), set.loseVolumes(0, 1, 2)]);
	assert.equal(set.record['cluster-id'], clusterId);
	set.record = { ...set.record, 'restore-from': 'latest' };
	await settle();
	assert.equal(set.record['restore-from'], undefined);
});
