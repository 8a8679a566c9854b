/** A clone of a member is restarted in a loop on a machine of its own, while the members are partitioned, killed and restarted. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { etcdserverpb as pb } from '../../src/protocol/etcdpb/generated/messages.js';
import { isolate } from '../helm/network.ts';
import { makeTempDirectory } from '../support/cleanup.ts';
import { delay, eventually } from '../support/eventually.ts';
import { PutWorkload } from '../support/loads/put-workload.ts';
import { copyDataDirectory } from '../support/members/clone.ts';
import { Cluster } from '../support/members/cluster.ts';
import { clusterSpec, formatInitialCluster, Member } from '../support/members/member.ts';
import { allLinksUp } from './network/named-cluster.ts';
import { addPodNetwork, partitionPods } from './network/pod-network.ts';

isolate();

/** Long enough for a probe timeout, a dial timeout, a reverse connection and an election. */
const PARTITION_MS = 25_000;
const OUTAGE_MS = 8_000;
const RESTART_MS = 1_000;
const pods = new Map();

function newMachine(name) {
	const pod = addPodNetwork();
	const dataDir = join(makeTempDirectory('cloned'), name);
	return { name, pod, clientUrl: `http://${pod.address}:2379`, peerUrl: `http://${pod.address}:2380`, dataDir };
}

function memberOn(machine, founders) {
	const wrap = (command, args) => ({ command: 'ip', args: ['netns', 'exec', machine.pod.namespace, command, ...args] });
	const member = new Member(clusterSpec(machine, { flags: { 'election-timeout': '1000' }, wrap }, formatInitialCluster(founders)), machine);
	pods.set(member, machine.pod);
	return member;
}

/** Restarts the member whatever its exit code, as a container engine does. Returns the list of those codes, which grows. */
function keepRestarting(t, member) {
	const codes = [];
	let isOver = false;
	const loop = (async () => {
		while (!isOver) {
			member.launch();
			codes.push((await member.ended).code);
			await delay(RESTART_MS);
		}
	})();
	t.after(async () => {
		isOver = true;
		await member.kill();
		await loop;
	});
	return codes;
}

/** Tries to create the key for the given time. Returns true if this member acknowledged the creation. */
async function tryLock({ client, name }, milliseconds) {
	const key = Buffer.from('lock');
	const request = {
		compare: [{ key, target: pb.Compare.CompareTarget.CREATE, create_revision: 0 }],
		success: [{ request_put: { key, value: Buffer.from(name) } }],
	};
	let isGranted = false;
	for (const end = performance.now() + milliseconds; performance.now() < end; await delay(200)) {
		isGranted ||= (await client.txn(request, PARTITION_MS / 2).catch(() => null))?.succeeded === true;
	}
	return isGranted;
}

for (const kind of ['a follower', 'the leader', 'a moved member, on its old machine']) {
	test(`cloned machines: a clone of ${kind} never takes part`, async (t) => {
		const founders = ['m1', 'm2', 'm3'].map(newMachine);
		const members = founders.map((machine) => memberOn(machine, founders));
		const cluster = new Cluster(members, {}, makeTempDirectory('cloned'));
		t.after(() => cluster.destroy());
		await cluster.startAll();
		const leader = await cluster.leader();
		let original = kind === 'the leader' ? leader : await cluster.follower();
		const minority = members.find((member) => member !== leader && member !== original);
		const third = members.find((member) => member !== minority && member !== original);
		let clone = memberOn(newMachine(original.name), founders);
		if (kind.includes('moved')) {
			await original.stop();
			copyDataDirectory(original, clone.dataDir);
			[original, clone] = [clone, original];
			cluster.members = [original, minority, third];
			await original.start();
		} else {
			copyDataDirectory(original, clone.dataDir);
		}
		await allLinksUp(cluster.members);
		const load = new PutWorkload({ endpoints: cluster.members.map(({ clientUrl }) => clientUrl), writers: 3, isPaced: true, putsPerSecond: 30 });
		t.after(() => load.stop());
		load.start();
		await load.progress(10);
		const codes = keepRestarting(t, clone);
		await eventually(() => codes.length > 0 || clone.lines.some((line) => line.includes('409 another')), { what: 'the first refusal' });
		await load.progress(100);

		const heal = partitionPods([pods.get(original), pods.get(third)], [pods.get(minority), pods.get(clone)]);
		const grants = await Promise.all([third, minority].map((member) => tryLock(member, PARTITION_MS)));
		assert.deepEqual(grants, [true, false], 'only the majority grants the lock');
		heal();

		// The restarted member remembers no clone, and meets only the clone.
		await Promise.all(cluster.members.map((member) => member.kill()));
		const starting = minority.start();
		await delay(OUTAGE_MS);
		await Promise.all([starting, original.start(), third.start()]);
		await load.progress(10);
		await original.stop();
		await delay(OUTAGE_MS);
		await original.start();
		await load.progress(10);
		await load.stop();

		await cluster.assertEqualStores();
		assert.deepEqual(await load.missingAt(original.client), []);
		assert.deepEqual([...new Set(codes)], [17]);
		console.log(`figure: a clone of ${kind}: ${codes.length} starts, ${load.acknowledged} acknowledged puts, none lost`);
	});
}
