/**
 * Compares the members' per-prefix usage counts with a full key scan: after random changes, a kill, a compaction, a restore, and a snapshot sent to a
 * member that was down. CHANGES is the number of changes.
 */
// Tier: extended
// Placement: own
// Needs: etcdctl
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { SeededRandom } from '../../../src/base/random.ts';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { eventually } from '../../support/eventually.ts';
import { importSnapshot, saveSnapshot } from '../../support/from-etcd/etcd-snapshot.ts';
import { fullTest } from '../../support/full-form.ts';
import { changeKeys, countPrefixes, readSpace } from '../../support/loads/random-folders.ts';
import { withCluster } from '../../support/members/cluster.ts';
import { lastEntryOf, untilLogCompacted } from '../../support/members/log-start.ts';
import { type Member, startMember } from '../../support/members/member.ts';
import { testSeed } from '../../support/seed.ts';

const CHANGES = Number(process.env['CHANGES'] ?? 1_000);
const SEED = testSeed();
/** Long enough for a million versions on a busy machine. */
const TIMEOUT_MS = 1_800_000;
/** A short log, so that a follower that was down needs a snapshot. */
const FLAGS = { 'snapshot-count': '20', 'snapshot-catchup-entries': '10' };

async function compact({ client }: Member): Promise<void> {
	await client.compact((await client.status()).revision, TIMEOUT_MS);
}

/** Asserts that every folder that each member reports has exact counts. */
async function assertExact(members: readonly Member[], when: string): Promise<void> {
	const [first] = members;
	assert.ok(first !== undefined);
	const wanted = await countPrefixes(first.client);
	const { revision } = await first.client.status();
	for (const member of members) {
		const { folders } = await eventually(
			async () => {
				const listing = await readSpace(member);
				return listing.isWhole && listing.revision >= revision ? listing : null;
			},
			{ what: `${member.name} to count all keys ${when}`, withinMs: TIMEOUT_MS },
		);
		const reported = (folders ?? []).map(({ prefix, keys, bytes }) => [Buffer.from(prefix, 'base64').toString(), keys, bytes] as const);
		assert.ok(reported.length > 50, `${member.name} reports only ${reported.length} folders ${when}`);
		assert.deepEqual(
			reported,
			reported.map(([prefix]) => [prefix, ...(wanted.get(prefix) ?? [0, 0])]),
			`${member.name} ${when}`,
		);
	}
	console.log(`figure: ${wanted.get('')?.[0]} keys in all, equal on ${members.length} ${when}`);
}

test('cluster: space: per-prefix counts match a full scan after a kill, a compaction and a restore', async () => {
	const random = new SeededRandom(SEED);
	const directory = makeTempDirectory('space');
	await withCluster(1, {}, async (cluster) => {
		const member = await cluster.leader();
		await changeKeys(member, CHANGES, random);
		await assertExact([member], 'after random changes');
		await member.kill('SIGKILL');
		await member.start();
		await changeKeys(member, CHANGES / 10, random);
		await compact(member);
		await changeKeys(member, CHANGES / 10, random);
		await assertExact([member], 'after a kill and a compaction, each with more changes');
		await saveSnapshot(member, join(directory, 'saved.db'));
	});
	await importSnapshot(join(directory, 'saved.db'), join(directory, 'data'));
	const restored = await startMember({ dataDir: join(directory, 'data') });
	try {
		await assertExact([restored], 'restored from a file');
	} finally {
		restored.client.close();
		await restored.stop();
	}
});

fullTest('cluster: space: counts are correct on a member that received a snapshot, and after a leader change', async () => {
	const random = new SeededRandom(SEED);
	await withCluster(3, { flags: FLAGS }, async (cluster) => {
		const follower = await cluster.follower();
		await follower.kill('SIGKILL');
		const leader = await cluster.leader();
		const lacked = await lastEntryOf(leader);
		await changeKeys(leader, CHANGES / 5, random);
		await compact(leader);
		await untilLogCompacted(leader, lacked, () => leader.client.put('/written', 'again'));
		await follower.start();
		assert.ok(
			follower.lines.some((line) => line.includes('"received a snapshot"')),
			'the follower must have received a snapshot',
		);
		await assertExact(cluster.members, 'after a snapshot to a follower');
		await leader.stop();
		await changeKeys(await cluster.leader(), CHANGES / 10, random);
		await leader.start();
		await assertExact(cluster.members, 'after a leader change');
	});
});
