/**
 * Compares quorate with etcd, both with default timeouts: how soon a member that restarts under load serves a new client, and whether renewed 5 s
 * leases survive a freeze of the leader's disk. Requires root, for real ext4 mounts. Times are printed, not asserted.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KvClient } from '../support/clients/kv-client.ts';
import { LeaseClient } from '../support/clients/lease-client.ts';
import { delay, eventually } from '../support/eventually.ts';
import { buildEtcd, ETCD_VERSION } from '../support/from-etcd/etcd-from-go.ts';
import { PutWorkload } from '../support/loads/put-workload.ts';
import type { Cluster } from '../support/members/cluster.ts';
import type { Member } from '../support/members/member.ts';
import { type DiskOf, withDiskCluster } from './disk-cluster.ts';

const RESTARTS = 2;
/** A member that has missed many entries needs a snapshot. */
const FLAGS = { 'snapshot-count': '200', 'snapshot-catchup-entries': '100' };
const MISSED = { entries: 10, snapshot: 600 };
const LEASE_SECONDS = 5;
/** A third of the TTL, as in etcd's clients. */
const RENEW_MS = (LEASE_SECONDS * 1_000) / 3;
/** The worst case: just before a renewal is due. */
const FREEZE_AFTER_MS = RENEW_MS - 300;
const FROZEN_MS = 12_000;

const seconds = (milliseconds: number): string => (milliseconds / 1_000).toFixed(1);

/** Measures from the start of the process to the first linearizable read on a new connection. */
async function timeRestart(cluster: Cluster, workload: PutWorkload, missed: number): Promise<number> {
	const member = await cluster.follower();
	workload.use(cluster.members.filter((each) => each !== member).map(({ clientUrl }) => clientUrl));
	await member.kill();
	await workload.progress(missed);
	const began = performance.now();
	const started = member.start();
	await eventually(
		async () => {
			const client = new KvClient(member.clientUrl);
			const isServed = await client.get('k', { deadlineMs: 1_000 }).then(
				() => true,
				() => false,
			);
			client.close();
			return isServed;
		},
		{ what: `${member.name} to serve`, withinMs: 60_000, everyMs: 50 },
	);
	const took = performance.now() - began;
	await started;
	return took;
}

async function measureRestarts(name: string, cluster: Cluster): Promise<void> {
	const workload = new PutWorkload({ endpoints: cluster.members.map(({ clientUrl }) => clientUrl), writers: 8, isPaced: true, putsPerSecond: 500 });
	workload.start();
	try {
		for (const [what, missed] of Object.entries(MISSED)) {
			const times: string[] = [];
			for (let i = 0; i < RESTARTS; i++) {
				times.push(seconds(await timeRestart(cluster, workload, missed)));
			}
			console.log(`figure: ${name}: a restarted member that catches up by ${what} served a new client after ${times.join(', ')} s`);
		}
	} finally {
		await workload.stop();
	}
}

/**
 * Renews through one member only. `isKept` is true if every gap between renewals was shorter than the TTL, after which a client gives up the lease.
 */
async function keepAlive(member: Member, id: bigint, until: number): Promise<{ readonly isKept: boolean; readonly gapMs: number }> {
	const client = new LeaseClient(member.clientUrl);
	let renewedAt = performance.now();
	let gapMs = 0;
	while (performance.now() < until) {
		const ttl = await client.renew(id, Math.ceil(until - performance.now() + RENEW_MS)).catch(() => 0);
		gapMs = Math.max(gapMs, performance.now() - renewedAt);
		renewedAt = ttl > 0 ? performance.now() : renewedAt;
		await delay(ttl > 0 ? RENEW_MS : 100);
	}
	client.close();
	return { isKept: gapMs < LEASE_SECONDS * 1_000, gapMs };
}

/** Returns whether the lease renewed through a follower survived, and whether the one renewed through the frozen leader did. */
async function measureLeases(name: string, cluster: Cluster, diskOf: DiskOf): Promise<readonly boolean[]> {
	const [leader, follower] = [await cluster.leader(), await cluster.follower()];
	const admin = new LeaseClient(follower.clientUrl);
	await Promise.all([admin.grant(1n, LEASE_SECONDS), admin.grant(2n, LEASE_SECONDS)]);
	const workload = new PutWorkload({ endpoints: [follower.clientUrl], writers: 1, isPaced: true, putsPerSecond: 20 });
	workload.start();
	const until = performance.now() + FREEZE_AFTER_MS + FROZEN_MS;
	const renewing = Promise.all([keepAlive(follower, 1n, until), keepAlive(leader, 2n, until)]);
	await delay(FREEZE_AFTER_MS);
	await diskOf(leader).freeze();
	const renewed = await renewing;
	const alive = await admin.leases();
	diskOf(leader).thaw();
	await workload.stop();
	admin.close();
	return renewed.map(({ isKept, gapMs }, i) => {
		const isAlive = isKept && alive.includes(BigInt(i + 1));
		const route = i === 0 ? 'a follower' : 'the frozen leader';
		console.log(
			`figure: ${name}: a lease renewed through ${route} was ${isAlive ? 'kept' : 'lost'}; longest gap between renewals ${seconds(gapMs)} s`,
		);
		return isAlive;
	});
}

for (const placement of ['own', 'single']) {
	test(`beside etcd: ${placement}: restarted members serve, and renewed leases outlive a frozen leader`, () =>
		withDiskCluster({ flags: { ...FLAGS, placement } }, async (cluster, diskOf) => {
			await measureRestarts(`quorate ${placement}`, cluster);
			const [throughFollower, throughLeader] = await measureLeases(`quorate ${placement}`, cluster, diskOf);
			// With a single thread, a frozen member cannot forward renewals (docs/how-to/disks.md).
			assert.deepEqual([throughFollower, throughLeader || placement === 'single'], [true, true]);
		}));
}

test('beside etcd: the same measurements for etcd', async () =>
	withDiskCluster({ flags: FLAGS, etcd: await buildEtcd() }, async (cluster, diskOf) => {
		await measureRestarts(`etcd ${ETCD_VERSION}`, cluster);
		await measureLeases(`etcd ${ETCD_VERSION}`, cluster, diskOf);
	}));
