/**
 * Replaces one member with another in a single step under load, with POST /v2/members and `replaces`. First a learner that has caught up replaces the
 * leader, then a new member that has not started yet replaces a follower. No acknowledged write may be lost.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EXIT_CODES } from '../../src/base/exit-codes.ts';
import { etcdctl, initialClusterOf, listMembers, mustEtcdctl } from '../support/clients/etcdctl.ts';
import { eventually } from '../support/eventually.ts';
import { fullTest } from '../support/full-form.ts';
import { PutWorkload } from '../support/loads/put-workload.ts';
import { describeTally } from '../support/loads/write-failures.ts';
import { type Cluster, withCluster } from '../support/members/cluster.ts';
import { startFaultyMembers } from '../support/members/faulty-members.ts';
import { formatInitialCluster, type Member } from '../support/members/member.ts';
import { DEAD_URL } from '../support/network/dead-urls.ts';

const WRITERS = Number(process.env['WRITERS'] ?? 16);
const PUTS_BETWEEN = Number(process.env['PUTS'] ?? 150);
/** A short log, so that new members need a snapshot. */
const FLAGS = { 'snapshot-count': '500', 'snapshot-catchup-entries': '100' };

/** Two such fsyncs take longer than a removed member waits for its responses to be sent. */
const SLOW_FSYNC_MS = 800;

const urlsOf = (members: readonly Member[]): readonly string[] => members.map((member) => member.clientUrl);

async function idOf(cluster: Cluster, contact: Member, member: { readonly peerUrl: string }): Promise<string> {
	const found = (await listMembers(contact.clientUrl)).find(({ peerUrl }) => peerUrl === member.peerUrl);
	assert.ok(found !== undefined, `no member at ${member.peerUrl} in the list of ${cluster.members.length}`);
	return found.id;
}

async function post(member: Member, fields: object): Promise<{ readonly status: number; readonly text: string }> {
	const headers = { 'Content-Type': 'application/json' };
	const response = await fetch(`${member.clientUrl}/v2/members`, { method: 'POST', headers, body: JSON.stringify(fields) });
	return { status: response.status, text: await response.text() };
}

test('cluster: member swap: under load, a learner replaces the leader and a new member replaces a follower', async () => {
	await withCluster(3, { flags: FLAGS }, async (cluster) => {
		const endpoints = urlsOf(cluster.members);
		const workload = new PutWorkload({ endpoints, writers: WRITERS, valueBytes: 64, deadlineMs: 10_000, isPaced: true });
		workload.start();
		// More than the log retains.
		await workload.progress(600);
		const leader = await cluster.leader();
		const [contact, other] = cluster.members.filter((member) => member !== leader);
		assert.ok(contact !== undefined && other !== undefined);

		const m4 = await cluster.address('m4');
		const added = await mustEtcdctl([contact.clientUrl], ['member', 'add', 'm4', '--learner', '--peer-urls', m4.peerUrl]);
		await cluster.join(m4, initialClusterOf(added));
		const leaderId = await idOf(cluster, contact, leader);
		const swap = { promotes: await idOf(cluster, contact, m4), replaces: leaderId };
		workload.use([contact.clientUrl, other.clientUrl]);
		const response = await eventually(
			async () => {
				const tried = await post(contact, swap);
				return tried.status === 409 && tried.text.includes('in sync with leader') ? null : tried;
			},
			{ what: 'the learner to have caught up' },
		);
		assert.equal(response.status, 201, response.text);
		assert.deepEqual(await cluster.leave(leader), { code: EXIT_CODES.member_removed, signal: null });
		await workload.progress(PUTS_BETWEEN);
		assert.equal((await listMembers(contact.clientUrl)).length, 3);

		const m5 = await cluster.address('m5');
		const replaced = (await cluster.leader()) === other ? contact : other;
		const stays = replaced === other ? contact : other;
		workload.use(urlsOf(cluster.members.filter((member) => member !== replaced)));
		const swapped = await post(stays, { peerURLs: [m5.peerUrl], replaces: await idOf(cluster, stays, replaced) });
		assert.equal(swapped.status, 201, swapped.text);
		assert.deepEqual(await cluster.leave(replaced), { code: EXIT_CODES.member_removed, signal: null });
		await cluster.join(m5, formatInitialCluster([...cluster.members, m5]));
		await workload.progress(PUTS_BETWEEN);

		await workload.stop();
		await cluster.assertEqualStores();
		for (const member of cluster.members) {
			assert.deepEqual(await workload.missingAt(member.client), [], `acknowledged puts missing on ${member.name}`);
		}
		console.log(`figure: ${workload.acknowledged} puts acknowledged; ${describeTally(workload.tally)}`);
		assert.equal(workload.tally.refused, 0, `puts were refused: ${workload.failures.map(({ message }) => message).slice(0, 5)}`);
	});
});

test('cluster: member swap: a replaced ID is removed permanently, and a swap that would lose the quorum is rejected', async () => {
	await withCluster(3, {}, async (cluster) => {
		const leader = await cluster.leader();
		const follower = await cluster.follower();
		const m4 = await cluster.address('m4');
		const id = await idOf(cluster, leader, follower);
		assert.equal((await post(leader, { peerURLs: [m4.peerUrl], replaces: id })).status, 201);
		assert.equal((await cluster.leave(follower)).code, EXIT_CODES.member_removed);
		const again = await etcdctl([leader.clientUrl], ['member', 'remove', id]);
		assert.match(again.stderr, /^Error: etcdserver: member not found$/m);
		assert.deepEqual(await post(leader, { peerURLs: [DEAD_URL], replaces: id }), {
			status: 410,
			text: `{"message":"Member permanently removed: ${id}"}`,
		});
		// m4 has not started, so only two of the three voters run. Swapping one of those would leave only one.
		const remaining = cluster.members.find((member) => member !== leader);
		assert.ok(remaining !== undefined);
		const refused = await post(leader, { peerURLs: [DEAD_URL], replaces: await idOf(cluster, leader, remaining) });
		assert.deepEqual(refused, {
			status: 409,
			text: '{"message":"etcdserver: re-configuration failed due to not enough started members"}',
		});
	});
});

test('cluster: member swap: a leader that receives the request for its own replacement responds before it exits', async () => {
	await withCluster(3, {}, async (cluster) => {
		const leader = await cluster.leader();
		const remaining = cluster.members.filter((member) => member !== leader);
		const m4 = await cluster.address('m4');
		const id = await idOf(cluster, leader, leader);
		const swapped = await post(leader, { peerURLs: [m4.peerUrl], replaces: id });
		assert.equal(swapped.status, 201, swapped.text);
		assert.deepEqual(await cluster.leave(leader), { code: EXIT_CODES.member_removed, signal: null });
		await cluster.join(m4, formatInitialCluster([...remaining, m4]));
		await mustEtcdctl(urlsOf(remaining), ['put', 'after', 'it']);
		await cluster.assertEqualStores();
	});
});

fullTest('cluster: member swap: a leader with a slow disk applies its own removal later than the others, and still responds', async () => {
	const { cluster, nodes: faulty, end } = await startFaultyMembers({ placement: 'own', 'election-timeout': '1000' });
	try {
		const leader = await cluster.leader();
		const m4 = await cluster.address('m4');
		const [{ id } = { id: '' }] = (await listMembers(leader.clientUrl)).filter(({ name }) => name === leader.name);
		faulty.find(({ member }) => member === leader)?.faults.begin({ kind: 'delay', calls: ['flush'], argument: SLOW_FSYNC_MS });
		const swapped = await post(leader, { peerURLs: [m4.peerUrl], replaces: id });
		assert.equal(swapped.status, 201, swapped.text);
		assert.deepEqual(await cluster.leave(leader), { code: EXIT_CODES.member_removed, signal: null });
	} finally {
		await end();
	}
});
