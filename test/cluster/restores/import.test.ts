/**
 * The founding members each import the same snapshot file. They must start as one cluster, and a member that joins later must receive all the data.
 */
// Tier: extended
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { makeTempDirectory, removeTempDirectory } from '../../support/cleanup.ts';
import { initialClusterOf, mustEtcdctl } from '../../support/clients/etcdctl.ts';
import { importSnapshot, saveSnapshot } from '../../support/from-etcd/etcd-snapshot.ts';
import { isFullForm } from '../../support/full-form.ts';
import { Cluster } from '../../support/members/cluster.ts';
import { clusterSpec, Member, makeAddresses, startEtcd } from '../../support/members/member.ts';

const KEYS = 120;
const FOUNDERS = isFullForm ? ['m1', 'm2', 'm3'] : ['m1', 'm2'];

test('import: members that import the same file form one cluster, which another member can join', async () => {
	const directory = makeTempDirectory('import');
	const etcd = await startEtcd();
	for (let i = 0; i < KEYS; i++) {
		await etcd.client.put(`k/${i % 50}`, `value ${i}`);
	}
	await etcd.client.compact(100);
	const file = join(directory, 'etcd.db');
	await saveSnapshot(etcd, file);
	// This etcd version does not report the revision of its hash.
	const { revision } = await etcd.client.status();
	const wanted = { ...(await etcd.client.hashKv()), hashRevision: revision };

	const addresses = await makeAddresses(FOUNDERS, directory);
	const initialCluster = addresses.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',');
	for (const { name, peerUrl, dataDir } of addresses) {
		await importSnapshot(file, dataDir, ['--name', name, '--initial-cluster', initialCluster, '--initial-advertise-peer-urls', peerUrl]);
	}
	const members = addresses.map((each) => new Member(clusterSpec(each, {}, initialCluster), each));
	const cluster = new Cluster(members, {}, directory);
	try {
		await cluster.startAll();
		for (const { client } of members) {
			assert.deepEqual(await client.hashKv(revision), wanted);
		}
		const [first] = members;
		assert.equal(await first?.client.put('after', 'the import'), revision + 1);
		const newcomer = await cluster.address('m4');
		const added = await mustEtcdctl([first?.clientUrl ?? ''], ['member', 'add', 'm4', '--peer-urls', newcomer.peerUrl]);
		await cluster.join(newcomer, initialClusterOf(added));
		await cluster.assertEqualStores();
		if (isFullForm) {
			await cluster.stopAll();
			await cluster.startAll();
			await cluster.assertEqualStores();
		}
	} finally {
		await cluster.destroy();
		etcd.client.close();
		await etcd.kill();
		removeTempDirectory(etcd.dataDir);
	}
});
