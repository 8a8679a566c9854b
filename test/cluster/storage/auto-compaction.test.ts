/**
 * Automatic compaction by a real leader, and automatic clearing of the NOSPACE alarm. Single-member tests cannot show the effect on the other
 * members.
 */
// Tier: extended
// Needs: etcdctl
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mustEtcdctl } from '../../support/clients/etcdctl.ts';
import { RpcError } from '../../support/clients/grpc-client.ts';
import { eventually } from '../../support/eventually.ts';
import { useCluster } from '../../support/members/cluster.ts';
import type { Member } from '../../support/members/member.ts';

const QUOTA_BYTES = 4 * 2 ** 20;
const VALUE_BYTES = 512 * 2 ** 10;

async function isCompacted(member: Member, revision: number): Promise<boolean> {
	try {
		await member.client.get('k', { revision, serializable: true });
		return false;
	} catch (error) {
		return error instanceof RpcError && error.message.includes('required revision has been compacted');
	}
}

const members = useCluster(3, {
	flags: { 'auto-compaction-retention': '1s', 'quota-backend-bytes': String(QUOTA_BYTES), 'value-compression': 'off' },
});

test('cluster: auto compaction: all members compact after the retention period, also under the next leader', async () => {
	const cluster = members();
	for (let round = 0; round < 2; round++) {
		const { client } = await cluster.leader();
		const old = await client.put('k', `v${round}`);
		await client.put('k', `w${round}`);
		for (const member of cluster.awake) {
			// Keep writing, so that the compactor's later samples see newer revisions.
			const compacts = async (): Promise<boolean> => (await client.put('other', 'x')) > 0 && isCompacted(member, old);
			await eventually(compacts, { what: `${member.name} to have compacted revision ${old}`, everyMs: 250 });
		}
		if (round === 0) {
			const [leader, follower] = [await cluster.leader(), await cluster.follower()];
			await mustEtcdctl([leader.clientUrl], ['move-leader', (await follower.client.status()).memberId]);
			await eventually(async () => (await cluster.leader()) !== leader, { what: 'the next leader' });
		}
	}
	await cluster.assertEqualStores();
});

test('cluster: quota: one full member blocks puts on all members, and deleting and compacting clears the alarm automatically', async () => {
	const cluster = members();
	const follower = await cluster.follower();
	await assert.rejects(async () => {
		for (let i = 0; ; i++) {
			await follower.client.put(`fill/${i}`, 'x'.repeat(VALUE_BYTES));
		}
	}, /etcdserver: mvcc: database space exceeded/);
	const { memberId } = await follower.client.status();
	for (const member of cluster.members) {
		await eventually(async () => (await member.client.errors()).includes(`memberID:${BigInt(`0x${memberId}`)} alarm:NOSPACE `), {
			what: `${member.name} to report the alarm`,
		});
		await assert.rejects(member.client.put('k', 'v'), /database space exceeded/);
	}
	await follower.client.delete('fill/', { rangeEnd: 'fill0' });
	const { revision } = await follower.client.status();
	// The leader's automatic compaction may have run first.
	await follower.client.compact(revision).catch((error: unknown) => assert.match(String(error), /has been compacted/));
	for (const member of cluster.members) {
		await eventually(async () => (await member.client.put('again', 'x')) > 0, { what: `${member.name} to accept puts again` });
	}
});
