/**
 * Pauses the leader with SIGSTOP for PAUSE_MS, so that it resumes as a stale leader. Reads sent in the meantime wait in its socket, and must not
 * return data older than what the new leader has acknowledged. No acknowledged write may be lost.
 */
// Placement: own
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { delay, eventually } from '../../support/eventually.ts';
import { isFullForm } from '../../support/full-form.ts';
import { PutWorkload } from '../../support/loads/put-workload.ts';
import { RegisterLoad } from '../../support/loads/register-load.ts';
import { type Cluster, withCluster } from '../../support/members/cluster.ts';

/** Number of acknowledged puts before the pause, and again after it. */
const PUTS = isFullForm ? 200 : 30;
const PUTS_PER_SECOND = 100;
/** Minimum duration. The pause also lasts until a new leader is elected and reads have been sent to the paused one. */
const PAUSE_MS = Number(process.env['PAUSE_MS'] ?? 1_000);
const READS_MIN = 10;
/** Interval at which a read of each register is sent to the paused leader, without waiting for earlier reads. */
const READ_EVERY_MS = 50;
/** Pause between two requests of each register reader and writer in the short run. */
const CLIENT_PAUSE_MS = 100;
const WRITE_DEADLINE_MS = 2_000;

async function pauseLeader(cluster: Cluster, load: RegisterLoad): Promise<void> {
	const leader = await cluster.leader();
	leader.pause();
	const pausedAt = performance.now();
	const next = await cluster.leader();
	console.log(`figure: ${next.name} became leader ${Math.round(performance.now() - pausedAt)} ms after ${leader.name} was paused`);
	for (let reads = 0; reads < READS_MIN || performance.now() - pausedAt < PAUSE_MS; reads++) {
		load.fireReads(leader.name);
		await delay(READ_EVERY_MS);
	}
	leader.resume();
	// The member is serving again once a write through it is acknowledged.
	await eventually(() => leader.client.put('woken', leader.name, WRITE_DEADLINE_MS), { what: `a put through ${leader.name} after its pause` });
}

test('cluster: leader pause: a paused leader serves no stale read after it resumes, and no write is lost', async () => {
	await withCluster(3, {}, async (cluster) => {
		const endpoints = cluster.members.map((member) => member.clientUrl);
		const workload = new PutWorkload({ endpoints, writers: 16, valueBytes: 64, isPaced: true, putsPerSecond: PUTS_PER_SECOND });
		const load = new RegisterLoad(cluster.members, CLIENT_PAUSE_MS);
		await load.start();
		workload.start();
		await workload.progress(PUTS);
		await pauseLeader(cluster, load);
		await workload.progress(PUTS);
		await load.stop();
		await workload.stop();
		await load.readEverywhere();

		for (const register of load.registers) {
			assert.deepEqual([register.stale, register.invented], [[], []], `reads of ${register.key}`);
		}
		await cluster.assertEqualStores();
		for (const member of cluster.members) {
			assert.deepEqual(await workload.missingAt(member.client), [], `acknowledged puts missing on ${member.name}`);
		}
		const reads = load.registers.reduce((sum, register) => sum + register.reads, 0);
		console.log(`figure: ${reads} linearizable reads checked, ${workload.acknowledged} puts acknowledged`);
	});
});
