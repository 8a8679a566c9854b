/** Changes a running cluster to --tuning=auto and back, one member at a time, while clients use the other members. */
// Tier: extended
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fetchMetrics, figure } from '../../support/clients/metrics-text.ts';
import { eventually } from '../../support/eventually.ts';
import { isFullForm } from '../../support/full-form.ts';
import { withCluster } from '../../support/members/cluster.ts';
import { underLoad } from './follower-load.ts';

/** Stalls on a busy machine rightly keep the timeout long. Only the full run waits for the shortest one. */
const TUNED_SECONDS_MAX = isFullForm ? 0.15 : Number.POSITIVE_INFINITY;
const SETTLE_MS = 120_000;

function timeoutsOf({ members }) {
	return Promise.all(members.map(async ({ clientUrl }) => figure(await fetchMetrics(clientUrl), 'quorate_tuning_election_timeout_seconds')));
}

async function termOf(cluster) {
	return (await (await cluster.leader()).client.status()).raftTerm;
}

/** Restarts the followers and then the leader. Returns the number of elections, of which the leader's transfer is one. */
async function restartEach(cluster, flags) {
	const [leader, term] = [await cluster.leader(), await termOf(cluster)];
	for (const member of [...cluster.members.filter((each) => each !== leader), leader]) {
		const others = cluster.members.filter((each) => each !== member).map(({ clientUrl }) => ({ endpoint: clientUrl, tls: null, headers: {} }));
		await underLoad(others, async () => {
			await member.stop();
			member.launch(flags);
			await eventually(() => member.client.range('any'), { what: `${member.name} to serve`, withinMs: 60_000 });
		});
	}
	return (await termOf(cluster)) - term;
}

test('cluster: tuning: a rolling change to auto and back fails no request', { timeout: 600_000 }, () =>
	withCluster(3, { flags: { 'election-timeout': '1000' } }, async (cluster) => {
		const toAuto = await restartEach(cluster, ['--tuning=auto']);
		const isTuned = async () => {
			const timeouts = new Set(await timeoutsOf(cluster));
			return timeouts.size === 1 && [...timeouts].every((seconds) => seconds !== 1 && seconds <= TUNED_SECONDS_MAX);
		};
		await eventually(isTuned, { what: 'the members to agree on a tuned timeout', withinMs: SETTLE_MS, everyMs: 500 });
		const back = await restartEach(cluster, []);
		console.log(`figure: elections, including one transfer each: ${toAuto} on the way to auto, and ${back} on the way back`);
		assert.deepEqual(await timeoutsOf(cluster), [1, 1, 1]);
	}),
);
