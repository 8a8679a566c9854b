/**
 * Alters a member's store while keeping all checksums valid. The leader's hash comparison must identify the member, and the initial corruption check
 * must prevent it from serving.
 */
// Tier: extended
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RpcError } from '../../support/clients/grpc-client.ts';
import { eventually } from '../../support/eventually.ts';
import { fullTest } from '../../support/full-form.ts';
import { type Cluster, useCluster, withCluster } from '../../support/members/cluster.ts';
import { Member } from '../../support/members/member.ts';
import { NotReadyError } from '../../support/processes/server-process.ts';
import { alterValue } from '../../support/storage/alter-store.ts';

const STORE_DAMAGED = 14;
const CORRUPT = 'etcdserver: corrupt cluster';
const PUTS = 50;
const INITIAL_CHECK = 'experimental-initial-corrupt-check';

const shared = useCluster(3, { flags: { [INITIAL_CHECK]: 'true', 'corrupt-check-time': '1s' } });

async function fill(cluster: Cluster): Promise<void> {
	const { client } = await cluster.leader();
	for (let i = 0; i < PUTS; i++) {
		await client.put(`k${i % 10}`, `v${i}`);
	}
	await cluster.assertEqualStores();
}

/** Stops a member cleanly, changes one value in its store, and returns its ID. */
async function alter(member: Member): Promise<string> {
	const { memberId } = await member.client.status();
	await member.stop();
	alterValue(member.dataDir, 'k3', 'altered');
	return memberId;
}

function isRefusedAsCorrupt(error: unknown): boolean {
	return error instanceof RpcError && error.message.includes(CORRUPT);
}

async function putOutcome(member: Member): Promise<string> {
	try {
		await member.client.put('after', 'x');
		return 'the put succeeded';
	} catch (error) {
		return isRefusedAsCorrupt(error) ? CORRUPT : String(error);
	}
}

test('cluster: corruption: with the initial check, a member with an altered store does not serve', async () => {
	const cluster = shared();
	await fill(cluster);
	const healthy = await cluster.follower();
	await healthy.stop();
	await healthy.start();
	const altered = await cluster.follower();
	await alter(altered);
	await assert.rejects(altered.start(), (error) => error instanceof NotReadyError && error.ended.code === STORE_DAMAGED);
	assert.match(altered.tail(20), /found data inconsistency with peers/);
});

test('cluster: corruption: a member with an altered store is identified, and the cluster rejects writes', async () => {
	const cluster = shared();
	// Start the member that failed the initial check again, without that check.
	const refused = cluster.members.find(({ isRunning }) => !isRunning);
	assert.ok(refused !== undefined, 'no member failed the initial check');
	const altered = new Member({ ...refused.spec, args: refused.spec.args.filter((each) => !each.includes(INITIAL_CHECK)) }, refused);
	await cluster.adopt(altered);
	const { memberId: id } = await altered.client.status();
	const alarm = `memberID:${BigInt(`0x${id}`)} alarm:CORRUPT `;
	for (const member of cluster.awake) {
		await eventually(async () => (await member.client.errors()).includes(alarm), { what: `${member.name} to report the alarm` });
		assert.equal(await putOutcome(member), CORRUPT);
		assert.equal(await member.client.get('k4', { serializable: true }), 'v44');
	}
	const leader = await cluster.leader();
	const found = leader.lines.find((line) => line.includes('found hash mismatch between members'));
	assert.ok(found?.includes(id), `the leader's log line must name ${id}: ${found}`);
});

test("cluster: corruption: with the initial check, a peer's altered store does not keep a healthy member from restarting", async () => {
	const healthy = shared().awake.find(({ spec }) => spec.args.some((each) => each.includes(INITIAL_CHECK)));
	await healthy.restart();
	assert.match(healthy.lines.join('\n'), /a peer's store differs from that of the majority/);
});

test('cluster: corruption: if the peers respond after the request timeout, the initial check still stops an altered member', async () => {
	await withCluster(3, { flags: { [INITIAL_CHECK]: 'true', 'corrupt-check-time': '0' } }, async (cluster) => {
		await fill(cluster);
		const altered = await cluster.follower();
		await alter(altered);
		const peers = cluster.members.filter((member) => member !== altered);
		for (const peer of peers) {
			peer.pause();
		}
		// The member may exit before it is ready.
		const started = altered.start().catch(() => {});
		await altered.waitForLog('the initial corruption check continues in the background');
		for (const peer of peers) {
			peer.resume();
		}
		await started;
		assert.equal((await altered.ended).code, STORE_DAMAGED);
	});
});

fullTest('cluster: corruption: the compaction hash check also detects an altered store on the leader', async () => {
	await withCluster(3, { flags: { 'corrupt-check-time': '0', 'compact-hash-check-time': '1s' } }, async (cluster) => {
		await fill(cluster);
		const { revision } = await (await cluster.leader()).client.status();
		const altered = await cluster.leader();
		const id = await alter(altered);
		await altered.start();
		await (await cluster.leader()).client.compact(revision);
		const alarm = `memberID:${BigInt(`0x${id}`)} alarm:CORRUPT `;
		await eventually(async () => (await altered.client.errors()).includes(alarm), { what: 'the altered member to report its alarm' });
	});
});
