/** Failover in a cluster with both earlier releases, which know neither placement reports nor retried proposals. ROUNDS is the number of kills. */
// Tier: extended
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { underLoad } from '../cluster/consensus/follower-load.ts';
import { fetchMetrics, figure } from '../support/clients/metrics-text.ts';
import { eventually } from '../support/eventually.ts';
import { withCluster } from '../support/members/cluster.ts';
import type { Member } from '../support/members/member.ts';
import { Installations, makeLeader } from '../support/members/releases.ts';

const ROUNDS = Number(process.env['ROUNDS'] ?? 2);
/** Members close the connections of a leader that stays paused for long enough. That is no decoding error. */
const SILENT_PEER = /"fault":"(timed out waiting for a probe|no probe came in time)"/;

test('compat: failover: this build in one cluster with both earlier releases', async (t) => {
	const installations = await Installations.of({ m1: 'current', m2: '97e76144', m3: '9ac9c4e' });
	await withCluster(3, { flags: { placement: process.env['TEST_PLACEMENT'] ?? 'single' }, wrap: installations.wrap }, async (cluster) => {
		const [current, ...earlier] = cluster.members as [Member, Member, Member];
		const access = [{ endpoint: current.clientUrl, tls: null, headers: {} }];
		const metric = async (name: string): Promise<number> => figure(await fetchMetrics(current.clientUrl), name);

		await t.test('requests through this build succeed, and writes are applied once, when an earlier release is killed as leader', async () => {
			for (let round = 0; round < ROUNDS; round++) {
				const leader = earlier[round % earlier.length] as Member;
				await makeLeader(cluster, leader);
				await underLoad(access, async () => {
					// The pause ensures that the leader dies with forwarded writes.
					leader.pause();
					await eventually(async () => (await metric('etcd_server_proposals_pending')) > 0, { what: 'a pending write' });
					await leader.kill();
				});
				await leader.start();
			}
			assert.ok((await metric('quorate_proposals_retried_total')) > 0, 'no write was lost with a leader, so the retry was not tested');
			await cluster.assertEqualStores();
		});

		await t.test('no member receives a message that it cannot decode, whichever release leads', async () => {
			await makeLeader(cluster, current);
			// A write through a follower makes the leader send that follower the commit index early.
			const followers = earlier.map(({ clientUrl }) => ({ endpoint: clientUrl, tls: null, headers: {} }));
			await underLoad(followers, () => undefined);
			await makeLeader(cluster, earlier[0]);
			const lines = cluster.members.flatMap((member) => member.lines).filter((line) => !SILENT_PEER.test(line));
			assert.deepEqual(
				lines.filter((line) => /malformed|"closed a (faulty )?connection|"refused a peer|"rejected a request from a peer|"level":"fatal"/.test(line)),
				[],
			);
		});
	});
});
