/**
 * Chains two gRPC proxies in front of a member. The member is restored while they cannot reach it, and is already past their revision when they
 * reconnect.
 */
// Tier: extended
// Needs: etcdctl
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { etcdctl, mustEtcdctl } from '../../support/clients/etcdctl.ts';
import { eventually } from '../../support/eventually.ts';
import { startMember } from '../../support/members/member.ts';
import { startProxy } from '../../support/members/proxies.ts';
import { restoreMember, saveSnapshot } from '../../support/members/restore-member.ts';

test('proxy: restore: watchers are canceled and cached reads reflect the new history, also through a second proxy', async (t) => {
	const member = await startMember();
	const near = await startProxy({ endpoints: [member.clientUrl] });
	const far = await startProxy({ endpoints: [near.clientUrl] });
	t.after(async () => {
		member.client.close();
		await Promise.all([far, near, member].map((server) => server.kill()));
	});
	const read = async (): Promise<string> => (await mustEtcdctl([far.clientUrl], ['get', 'a', '--consistency=s', '--print-value-only'])).trim();
	await member.client.put('other', '1');
	const snapshot = await saveSnapshot(member);
	const revision = await member.client.put('a', 'abandoned');
	const watching = etcdctl([far.clientUrl], ['watch', 'a', '--rev', String(revision)]);
	await eventually(async () => (await far.metric('etcd_debugging_mvcc_events_total')) > 0, { what: 'the event to be delivered' });
	await eventually(async () => (await read()) === 'abandoned' && (await far.metric('etcd_grpc_proxy_cache_hits_total')) > 0, {
		what: 'a read from the cache',
	});
	near.pause();
	await restoreMember(member, [snapshot]);
	await member.client.put('a', 'restored');
	await member.client.put('other', '2');
	near.resume();
	const { stdout, stderr } = await watching;
	assert.match(stdout + stderr, /abandoned.*required revision has been compacted/s);
	assert.equal(await read(), 'restored');
});
