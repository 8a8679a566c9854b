/**
 * The leader's disk stops responding (support/storage/disk-faults.c). The other members must continue, the leader's own clients must get errors, and it must
 * recover. proofs/one-bad-disk.test.ts tests this with real mounts, and also a nearly full disk.
 */
// Tier: extended
// Needs: linux
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Client } from '../../../src/clients/library/node.ts';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { LeaseClient } from '../../support/clients/lease-client.ts';
import { eventually } from '../../support/eventually.ts';
import { Cluster } from '../../support/members/cluster.ts';
import { clusterSpec, formatInitialCluster, Member, makeAddresses, withFreshPorts } from '../../support/members/member.ts';
import { DiskFaults } from '../../support/storage/disk-faults.ts';

const DEADLINE_MS = 30_000;

async function withFaultyMembers(work: (cluster: Cluster, faults: readonly DiskFaults[]) => Promise<void>): Promise<void> {
	const directory = makeTempDirectory('stalled-disk');
	const addresses = await makeAddresses(['m1', 'm2', 'm3'], directory);
	const faults = addresses.map(({ dataDir }) => new DiskFaults(dataDir));
	const optionsOf = (i: number) => ({ flags: { placement: 'own' }, env: faults[i]?.environment ?? {} });
	const members = addresses.map((each, i) => new Member(clusterSpec(each, optionsOf(i), formatInitialCluster(addresses)), each));
	const cluster = new Cluster(members, {}, directory);
	try {
		await cluster.startAll();
		await work(cluster, faults);
	} finally {
		await cluster.destroy();
	}
}

const page = async (member: Member, path: string): Promise<string> => (await fetch(`${member.clientUrl}${path}`)).text();

async function assertContinuesWithout(victim: Member, other: Member): Promise<void> {
	const { memberId } = await victim.client.status(DEADLINE_MS);
	await eventually(async () => (await page(victim, '/health')).includes('STORAGE STALLED'), { what: 'a failing health check' });
	await assert.rejects(victim.client.put('refused', 'v', DEADLINE_MS), /storage of this member is stalled/);
	await assert.rejects(victim.client.get('k', { serializable: true, deadlineMs: DEADLINE_MS }), /storage of this member is stalled/);
	assert.match(await page(victim, '/v2/keys/k'), /storage of this member is stalled/);
	assert.match(await page(victim, '/metrics'), /^quorate_storage_stalled 1$/m);
	await eventually(async () => ![memberId, '0'].includes((await other.client.status(DEADLINE_MS)).leader), { what: 'another leader' });
	const leases = new LeaseClient(victim.clientUrl);
	assert.equal(await leases.renew(1n, DEADLINE_MS), 600);
	leases.close();
	// The client library retries a rejected write on the next endpoint.
	const client = new Client({ endpoints: [victim.clientUrl, other.clientUrl] });
	await client.put('elsewhere', 'v').finally(() => client.close());
	assert.equal(await other.client.get('refused', { deadlineMs: DEADLINE_MS }), null);
}

test('stalled disk: a leader whose log or store hangs transfers leadership, rejects requests, forwards lease renewals, and recovers', () =>
	withFreshPorts(() =>
		withFaultyMembers(async (cluster, faults) => {
			const leases = new LeaseClient((await cluster.leader()).clientUrl);
			await leases.grant(1n, 600, DEADLINE_MS).finally(() => leases.close());
			for (const part of ['/journal/', '/store/1/data.mdb']) {
				const [victim, other] = [await cluster.leader(), await cluster.follower()];
				const disk = faults[cluster.members.indexOf(victim)] as DiskFaults;
				disk.begin({ kind: 'hang', calls: ['write', 'flush'], part });
				// The put may be acknowledged or time out, but the member must respond.
				const proposed = victim.client.put('k', 'v', DEADLINE_MS).then(String, String);
				await assertContinuesWithout(victim, other);
				assert.match(await proposed, /^\d+$|request timed out|is stalled/);
				disk.end();
				await eventually(async () => (await page(victim, '/health')).includes('"true"'), { what: 'the health check to pass again' });
				await cluster.assertEqualStores();
			}
		}),
	));
