/** A volume is detached by force and attached to another machine, while the member's old process lingers with a disk that hangs. */
// Tier: extended
// Placement: own
// Needs: linux
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from '../../support/eventually.ts';
import { copyDataDirectory } from '../../support/members/clone.ts';
import { withCluster } from '../../support/members/cluster.ts';
import { clusterSpec, formatInitialCluster, Member } from '../../support/members/member.ts';
import { DiskFaults } from '../../support/storage/disk-faults.ts';

/** Far more than a peer needs to convict a clone. */
const REFUSALS = 12;

async function failedDialsOf({ clientUrl }) {
	const metrics = await (await fetch(`${clientUrl}/metrics`)).text();
	return Number(/^etcd_network_peer_sent_failures_total\{.*\} (\d+)/m.exec(metrics)?.[1]);
}

async function replace(cluster, member, next) {
	member.client.close();
	cluster.members = cluster.members.filter((each) => each !== member);
	await cluster.adopt(next);
}

test('clones: an idle process whose disk hangs does not get its successor marked as a clone', async (t) => {
	await withCluster(3, {}, async (cluster) => {
		const follower = await cluster.follower();
		const faults = new DiskFaults(follower.dataDir);
		const old = new Member({ ...follower.spec, env: faults.environment }, follower);
		t.after(() => old.kill().then(() => faults.close()));
		await follower.stop();
		await replace(cluster, follower, old);
		await old.client.put('key', 'value');
		await cluster.assertEqualStores();

		faults.begin({ kind: 'hang', calls: ['flush'] });
		const addresses = { ...(await cluster.address('moved')), name: old.name };
		copyDataDirectory(old, addresses.dataDir);
		const successor = new Member(clusterSpec(addresses, {}, formatInitialCluster([addresses])), addresses);
		const started = replace(cluster, old, successor);
		await Promise.race([started, eventually(async () => (await failedDialsOf(successor)) >= REFUSALS, { what: 'refusals of the successor' })]);
		await old.kill();
		await started;
		assert.equal(await successor.client.get('key'), 'value');
	});
});
