/**
 * Changes the membership of a running cluster under load with Debian's etcdctl, including the removal of the leader. Every member's own store must
 * contain every acknowledged write, and all stores must have the same hash.
 */
// Needs: etcdctl
import assert from 'node:assert/strict';
import { renameSync, rmSync } from 'node:fs';
import { describe, test } from 'node:test';
import { EXIT_CODES } from '../../../src/base/exit-codes.ts';
import { etcdctl, initialClusterOf, mustEtcdctl, promoteLearner } from '../../support/clients/etcdctl.ts';
import { eventually } from '../../support/eventually.ts';
import { fullTest, isFullForm } from '../../support/full-form.ts';
import { PutWorkload } from '../../support/loads/put-workload.ts';
import { describeTally } from '../../support/loads/write-failures.ts';
import { type Cluster, useCluster, withCluster } from '../../support/members/cluster.ts';
import type { Member } from '../../support/members/member.ts';
import { NotReadyError } from '../../support/processes/server-process.ts';

const WRITERS = Number(process.env['WRITERS'] ?? 8);
const PUTS_BETWEEN = Number(process.env['PUTS'] ?? 6);
/** Kept low, because joining and leaving take seconds and each put is applied on up to five members. */
const PUTS_PER_SECOND = 15;
/** Small enough that new members need a snapshot, but no smaller than the number of writes during a snapshot transfer. */
const SNAPSHOT_COUNT = isFullForm ? 150 : 20;
const FLAGS = { 'snapshot-count': String(SNAPSHOT_COUNT), 'snapshot-catchup-entries': isFullForm ? '100' : '15' };

const urlsOf = (members: readonly Member[]): readonly string[] => members.map((member) => member.clientUrl);

async function idOf(cluster: Cluster, member: Member): Promise<string> {
	const [other] = cluster.awake.filter((each) => each !== member);
	const found = (await (other ?? member).client.memberList()).find(({ peerUrls }) => peerUrls.includes(member.peerUrl));
	assert.ok(found !== undefined, `${member.name} is not in the member list`);
	return found.id;
}

async function assertNothingMissing(cluster: Cluster, workload: PutWorkload): Promise<void> {
	await cluster.assertEqualStores();
	for (const member of cluster.members) {
		assert.deepEqual(await workload.missingAt(member.client), [], `acknowledged puts missing on ${member.name}`);
	}
}

describe('cluster: membership: three members', () => {
	const members = useCluster(3, { flags: FLAGS });

	test('cluster: membership: a member that lost its disk cannot start under its old ID, with either initial cluster state', async () => {
		const cluster = members();
		const member = await cluster.follower();
		const id = await idOf(cluster, member);
		await member.stop();
		renameSync(member.dataDir, `${member.dataDir}.lost`);
		await assert.rejects(member.start(), (error) => error instanceof NotReadyError && error.ended.code === EXIT_CODES.member_known);
		const refusal = new RegExp(`^quorate: member ${id} has already been bootstrapped, .* 'quorate member replace ${member.name}'`);
		assert.ok(member.lines.some((line) => refusal.test(line)));
		const initialCluster = cluster.members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',');
		const { name, clientUrl, peerUrl, dataDir } = member;
		const joining = cluster.join({ name, clientUrl, peerUrl, dataDir }, initialCluster);
		await assert.rejects(joining, (error) => error instanceof NotReadyError && error.ended.code === EXIT_CODES.member_known);
		await cluster.awake[0]?.client.put('still', 'here');
		// Put the data directory back for the next test.
		await cluster.leave(cluster.members.at(-1) as Member);
		rmSync(member.dataDir, { recursive: true, force: true });
		renameSync(`${member.dataDir}.lost`, member.dataDir);
		await member.start();
	});

	test('cluster: membership: under load, a voter joins, a learner joins and is promoted, and the leader is updated and removed', async () => {
		const cluster = members();
		const workload = new PutWorkload({
			endpoints: urlsOf(cluster.members),
			writers: WRITERS,
			valueBytes: 64,
			isPaced: true,
			putsPerSecond: PUTS_PER_SECOND,
		});
		workload.start();
		await workload.progress(SNAPSHOT_COUNT + PUTS_BETWEEN);

		const m4 = await cluster.address('m4');
		const follower = await cluster.follower();
		const added = await mustEtcdctl([follower.clientUrl], ['member', 'add', 'm4', '--peer-urls', m4.peerUrl]);
		await cluster.join(m4, initialClusterOf(added));
		await workload.progress(PUTS_BETWEEN);

		const m5 = await cluster.address('m5');
		const learner = await mustEtcdctl([follower.clientUrl], ['member', 'add', 'm5', '--learner', '--peer-urls', m5.peerUrl]);
		const fifth = await cluster.join(m5, initialClusterOf(learner));
		// As with etcd 3.4, the client makes 100 attempts before it reports the error.
		const refused = await etcdctl([fifth.clientUrl], ['--command-timeout=60s', 'get', 'w/0/0']);
		assert.match(refused.stderr, /^Error: etcdserver: rpc not supported for learner$/m);
		assert.notEqual(await fifth.client.get('w/0/0', { serializable: true }), null);
		await promoteLearner(follower.clientUrl, await idOf(cluster, fifth));
		await workload.progress(PUTS_BETWEEN);

		const leader = await cluster.leader();
		const leaderId = await idOf(cluster, leader);
		await mustEtcdctl([leader.clientUrl], ['member', 'update', leaderId, '--peer-urls', leader.peerUrl.replace('127.0.0.1', 'localhost')]);
		await workload.progress(PUTS_BETWEEN);
		workload.use(urlsOf(cluster.members.filter((member) => member !== leader)));
		await mustEtcdctl([leader.clientUrl], ['member', 'remove', leaderId]);
		assert.deepEqual(await cluster.leave(leader), { code: EXIT_CODES.member_removed, signal: null });
		assert.equal(leader.lines.filter((line) => line.includes('has been permanently removed from the cluster')).length > 0, true);
		await workload.progress(PUTS_BETWEEN);

		await workload.stop();
		await assertNothingMissing(cluster, workload);
		console.log(`figure: ${workload.acknowledged} puts acknowledged; ${describeTally(workload.tally)}`);
		assert.equal(workload.tally.refused, 0, `puts were refused: ${workload.failures.map(({ message }) => message).slice(0, 5)}`);
	});
});

fullTest('cluster: membership: a learner serves v2 as any follower does, as in etcd, and is not healthy', async () => {
	await withCluster(1, {}, async (cluster) => {
		const leader = await cluster.leader();
		const m2 = await cluster.address('m2');
		const added = await mustEtcdctl([leader.clientUrl], ['member', 'add', 'm2', '--learner', '--peer-urls', m2.peerUrl]);
		const learner = await cluster.join(m2, initialClusterOf(added));
		const written = await fetch(`${learner.clientUrl}/v2/keys/a?value=1`, { method: 'PUT', redirect: 'manual' });
		assert.deepEqual([written.status, written.headers.get('location')], [307, `${leader.clientUrl}/v2/keys/a?value=1`]);
		assert.equal((await fetch(`${learner.clientUrl}/v2/keys/a?value=1`, { method: 'PUT' })).status, 201);
		const held = await eventually(
			async () => {
				const read = await fetch(`${learner.clientUrl}/v2/keys/a`);
				return read.status === 200 ? read.text() : null;
			},
			{ what: 'the learner to have applied the write' },
		);
		assert.match(held, /"value":"1"/);
		assert.match(await mustEtcdctl([learner.clientUrl], ['member', 'list'], '2'), /name=m2 /);
		const health = await etcdctl([learner.clientUrl], ['endpoint', 'health']);
		assert.match(health.stdout + health.stderr, /etcdserver: rpc not supported for learner/);
	});
});

fullTest('cluster: membership: etcdctl v2 adds, updates and removes a member', async () => {
	await withCluster(3, {}, async (cluster) => {
		const leader = await cluster.leader();
		const m4 = await cluster.address('m4');
		const added = await mustEtcdctl([leader.clientUrl], ['member', 'add', 'm4', m4.peerUrl], '2');
		const fourth = await cluster.join(m4, initialClusterOf(added));
		const id = await idOf(cluster, fourth);
		assert.match(await mustEtcdctl([leader.clientUrl], ['member', 'list'], '2'), new RegExp(`^${id}: name=m4 peerURLs=${m4.peerUrl} `, 'm'));
		// The same port under another host name, so that peers still dial this member.
		const moved = m4.peerUrl.replace('127.0.0.1', 'localhost');
		assert.match(await mustEtcdctl([leader.clientUrl], ['member', 'update', id, moved], '2'), /Updated member with ID/);
		assert.match(await mustEtcdctl([leader.clientUrl], ['member', 'remove', id], '2'), /Removed member/);
		assert.equal((await cluster.leave(fourth)).code, EXIT_CODES.member_removed);
		const again = await etcdctl([leader.clientUrl], ['member', 'remove', id], '2');
		assert.match(again.stdout + again.stderr, /removed|No such member|Couldn't find/i);
	});
});

fullTest('cluster: membership: a member that was removed while it was down exits when it restarts', async () => {
	await withCluster(3, {}, async (cluster) => {
		const member = await cluster.follower();
		const id = await idOf(cluster, member);
		await member.kill('SIGKILL');
		const [other] = cluster.awake;
		await mustEtcdctl([other?.clientUrl ?? ''], ['member', 'remove', id]);
		await member.start().catch(() => {});
		assert.equal((await cluster.leave(member)).code, EXIT_CODES.member_removed);
		await cluster.assertEqualStores();
	});
});

fullTest("cluster: membership: a member that was not added, or whose member list differs from the cluster's, cannot join", async () => {
	await withCluster(1, {}, async (cluster) => {
		const notAdded = await cluster.address('m2');
		const all = [...cluster.members, notAdded].map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',');
		const joining = cluster.join(notAdded, all);
		await assert.rejects(joining, (error) => error instanceof NotReadyError && error.ended.code === EXIT_CODES.join_failed);
		assert.match(cluster.members[1]?.tail() ?? '', /^quorate: --initial-cluster: .*member count is unequal/m);
	});
});

test('cluster: membership: a single member grows to two, and the second keeps the data after the first is removed', async () => {
	await withCluster(1, {}, async (cluster) => {
		const first = await cluster.leader();
		await first.client.put('key', 'kept');
		const m2 = await cluster.address('m2');
		const added = await mustEtcdctl([first.clientUrl], ['member', 'add', 'm2', '--peer-urls', m2.peerUrl]);
		const second = await cluster.join(m2, initialClusterOf(added));
		await mustEtcdctl([first.clientUrl], ['member', 'remove', await idOf(cluster, first)]);
		assert.equal((await cluster.leave(first)).code, EXIT_CODES.member_removed);
		assert.equal(await second.client.get('key'), 'kept');
		const last = await etcdctl([second.clientUrl], ['member', 'remove', await idOf(cluster, second)]);
		assert.match(last.stderr, /^Error: etcdserver: re-configuration failed due to not enough started members$/m);
	});
});
