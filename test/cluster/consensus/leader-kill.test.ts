/**
 * Repeatedly kills the leader of three members with SIGKILL under 64 writers, then kills all three at once. Every member's own store must contain
 * every acknowledged write, and the three stores must have the same hash. ROUNDS is the number of leader kills (20 in npm run prove).
 */
// Placement: own
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isFullForm } from '../../support/full-form.ts';
import { PutWorkload } from '../../support/loads/put-workload.ts';
import { type Cluster, withCluster } from '../../support/members/cluster.ts';
import { killAll } from '../../support/processes/server-process.ts';

const ROUNDS = Number(process.env['ROUNDS'] ?? 1);
const WRITERS = 64;
/** Acknowledged puts before a kill, and again under the next leader. */
const PUTS_BETWEEN = Number(process.env['PUTS'] ?? 100);

function write(cluster: Cluster): PutWorkload {
	return new PutWorkload({ endpoints: cluster.members.map((member) => member.clientUrl), writers: WRITERS, valueBytes: 64, isPaced: true });
}

async function assertNothingMissing(cluster: Cluster, workload: PutWorkload): Promise<void> {
	await cluster.assertEqualStores();
	for (const member of cluster.members) {
		assert.deepEqual(await workload.missingAt(member.client), [], `acknowledged puts missing on ${member.name}`);
	}
}

test('cluster: leader kill: every member has all acknowledged writes after each round, and after all are killed at once', async () => {
	await withCluster(3, {}, async (cluster) => {
		const workload = write(cluster);
		workload.start();
		for (let round = 1; round <= ROUNDS; round++) {
			await workload.progress(PUTS_BETWEEN);
			const leader = await cluster.leader();
			const killedAt = performance.now();
			await leader.kill('SIGKILL');
			const next = await cluster.leader();
			console.log(
				`figure: round ${round}: ${next.name} became leader ${Math.round(performance.now() - killedAt)} ms after ${leader.name} was killed`,
			);
			await workload.progress(PUTS_BETWEEN);
			if (isFullForm) {
				await leader.start();
				await workload.stop();
				await assertNothingMissing(cluster, workload);
				workload.start();
				await workload.progress(PUTS_BETWEEN);
			}
		}
		// In the short run, the first leader is still down and restarts with the others. Writes acknowledged since its death survive only if they are on
		// the disks of both other members.
		await killAll(cluster.members);
		await workload.stop();
		await cluster.startAll();
		if (isFullForm) {
			// Kill them again right after they have replayed their logs, before they write a checkpoint.
			await killAll(cluster.members);
			await cluster.startAll();
		}
		await assertNothingMissing(cluster, workload);
		console.log(`figure: ${workload.acknowledged} puts acknowledged, ${workload.unknown} with an unknown outcome`);
	});
});
