/** Two of three members are lost permanently. The third continues as a new cluster with all its data, and accepts new members. */
// Tier: extended
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { test } from 'node:test';
import { initialClusterOf, listMembers, mustEtcdctl } from '../../support/clients/etcdctl.ts';
import { eventually } from '../../support/eventually.ts';
import { withCluster } from '../../support/members/cluster.ts';
import { clusterSpec, formatInitialCluster, Member } from '../../support/members/member.ts';

const KEYS = 40;

test('cluster: force-new-cluster: one of three members continues alone with its data, and a new member joins it', async () => {
	await withCluster(3, {}, async (cluster) => {
		const [kept, ...lost] = cluster.members;
		assert.ok(kept !== undefined);
		for (let i = 0; i < KEYS; i++) {
			await kept.client.put(`k/${i}`, String(i));
		}
		await Promise.all(cluster.members.map((member) => member.kill()));
		for (const member of lost) {
			rmSync(member.dataDir, { recursive: true });
			await cluster.leave(member);
		}

		const { name, clientUrl, peerUrl, dataDir } = kept;
		const addresses = { name, clientUrl, peerUrl, dataDir };
		const alone = new Member(clusterSpec(addresses, { flags: { 'force-new-cluster': 'true' } }, formatInitialCluster([addresses])), addresses);
		await alone.start();
		try {
			assert.equal((await listMembers(clientUrl)).length, 1);
			for (let i = 0; i < KEYS; i++) {
				assert.equal(await alone.client.get(`k/${i}`), String(i));
			}
			await alone.client.put('after', 'alone');
		} finally {
			await alone.stop();
			alone.client.close();
		}

		await kept.start();
		assert.equal(await kept.client.get('after'), 'alone');
		const address = await cluster.address('m4');
		const added = await mustEtcdctl([clientUrl], ['member', 'add', 'm4', '--peer-urls', address.peerUrl]);
		const joined = await cluster.join(address, initialClusterOf(added));
		await eventually(async () => (await joined.client.get(`k/${KEYS - 1}`)) === String(KEYS - 1), { what: 'the new member to have the data' });
		await cluster.assertEqualStores();
	});
});
