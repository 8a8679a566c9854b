/**
 * Partitions the leader of three real members from its followers while clients can still reach it. The partition is either symmetric, or lets the
 * leader send but not receive. Packets are held rather than rejected, and arrive late when the network heals. ROUNDS is the number of times each kind
 * of partition is made.
 */
// Placement: own
// Needs: gcc, linux
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from '../../support/eventually.ts';
import { isFullForm } from '../../support/full-form.ts';
import { PutWorkload } from '../../support/loads/put-workload.ts';
import { RegisterLoad } from '../../support/loads/register-load.ts';
import { type FaultyMembers, startFaultyMembers } from '../../support/members/faulty-members.ts';

const ROUNDS = Number(process.env['ROUNDS'] ?? 1);
/** Number of acknowledged puts during a partition, and again after it. */
const PUTS = isFullForm ? 200 : 20;
const PUTS_PER_SECOND = 100;
/** Pause between two requests of each register reader and writer in the short run. */
const PAUSE_MS = 100;
const WRITE_DEADLINE_MS = 2_000;

async function partitionLeader(
	{ cluster, nodes: relayed }: FaultyMembers,
	isSymmetric: boolean,
	during: (leader: string) => Promise<void>,
): Promise<void> {
	const leader = await cluster.leader();
	const { memberId } = await leader.client.status();
	for (const { member, relay } of relayed) {
		if (member === leader) {
			relay.cut();
		} else if (isSymmetric) {
			relay.cut(new RegExp(`x-server-from: 0*${memberId}\r`, 'i'));
		}
	}
	await eventually(async () => (await cluster.leader()) !== leader, { what: `a successor of ${leader.name}` });
	await during(leader.name);
	for (const { relay } of relayed) {
		relay.heal();
	}
	await eventually(() => leader.client.put('healed', leader.name, WRITE_DEADLINE_MS), { what: `a put through ${leader.name} after the partition` });
}

test('cluster: partitions: a partitioned leader serves no stale read, and no acknowledged write is lost', async (t) => {
	const members = await startFaultyMembers({ 'election-timeout': '1000' });
	t.after(() => members.end());
	const { cluster } = members;
	const endpoints = cluster.members.map((member) => member.clientUrl);
	const workload = new PutWorkload({ endpoints, writers: 16, valueBytes: 64, isPaced: true, putsPerSecond: PUTS_PER_SECOND });
	const load = new RegisterLoad(cluster.members, PAUSE_MS);
	await load.start();
	workload.start();
	try {
		for (let i = 0; i < 2 * ROUNDS; i++) {
			await workload.progress(PUTS);
			await partitionLeader(members, i % 2 === 0, async (leader) => {
				await workload.progress(PUTS);
				load.fireReads(leader);
				await workload.progress(PUTS);
			});
		}
	} finally {
		await Promise.all([load.stop(), workload.stop()]);
	}
	await load.readEverywhere();

	for (const register of load.registers) {
		assert.deepEqual([register.stale, register.invented], [[], []], `reads of ${register.key}`);
	}
	await cluster.assertEqualStores();
	for (const member of cluster.members) {
		assert.deepEqual(await workload.missingAt(member.client), [], `acknowledged puts missing on ${member.name}`);
	}
	const reads = load.registers.reduce((sum, register) => sum + register.reads, 0);
	console.log(`figure: ${2 * ROUNDS} partitions, ${reads} linearizable reads checked, ${workload.acknowledged} puts acknowledged`);
});
