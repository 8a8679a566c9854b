/**
 * Tests automatic tuning. Over links with an RTT of 80 ms, members settle on an election timeout that suits them. On localhost, they all settle on the
 * same shorter timeout without an election, and a restarted member reads it from its store. The full run (`npm run prove -- tuning-calm`) then
 * watches for elections for 10 minutes.
 */
// Tier: extended
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { fetchMetrics, figure } from '../../support/clients/metrics-text.ts';
import { delay, eventually } from '../../support/eventually.ts';
import { fullTest, isFullForm } from '../../support/full-form.ts';
import { Cluster, withCluster } from '../../support/members/cluster.ts';
import { clusterSpec, Member, makeAddresses, withFreshPorts } from '../../support/members/member.ts';
import { nextState } from '../../support/monitoring/dashboard-events.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import { seededRandom } from '../../support/network/link-delay.ts';
import { Relay } from '../../support/network/relay.ts';

const CALM_SECONDS = Number(process.env['CALM_SECONDS'] ?? 1);
/** Stalls on a busy machine rightly lengthen the timeout. The short run therefore starts from a long timeout, and only requires a shorter one. */
const [FLAGS, SETTLED_SECONDS_MAX] = isFullForm ? [{ tuning: 'auto' }, 0.5] : [{ tuning: 'auto', 'election-timeout': '5000' }, 4.9];
const SETTLE_MS = 180_000;
const LINK = { roundTrip: 80, jitter: 0, loss: 0 };
/** Four round trips. */
const NEEDED_SECONDS = 0.32;

function metricOfEach(cluster: Cluster, name: string): Promise<readonly number[]> {
	return Promise.all(cluster.members.map(async ({ clientUrl }) => figure(await fetchMetrics(clientUrl), name)));
}

interface Linked {
	readonly cluster: Cluster;
	readonly proxies: readonly Relay[];
}

/** Starts three members, each of which its peers reach through a delaying proxy. */
async function startWithSlowLinks(): Promise<Linked> {
	const directory = makeTempDirectory('links');
	const names = ['m1', 'm2', 'm3'];
	const addresses = await makeAddresses(names, directory);
	const ports = await freePorts(names.length);
	const proxies = await Promise.all(
		addresses.map(({ peerUrl }, i) => {
			const [port, targetPort] = [Number(new URL(peerUrl).port), ports[i] ?? 0];
			return Relay.open(`http://127.0.0.1:${targetPort}`, { port, passesReverse: true, random: seededRandom(i), linkOf: () => () => LINK });
		}),
	);
	const initialCluster = addresses.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',');
	const members = addresses.map((each, i) => {
		const flags = { tuning: 'auto', 'election-timeout': '1000', 'listen-peer-urls': `http://127.0.0.1:${ports[i]}` };
		return new Member(clusterSpec(each, { flags }, initialCluster), each);
	});
	const linked = { cluster: new Cluster(members, {}, directory), proxies };
	try {
		await linked.cluster.startAll();
	} catch (error) {
		await end(linked);
		throw error;
	}
	return linked;
}

async function end({ cluster, proxies }: Linked): Promise<void> {
	await cluster.destroy();
	for (const proxy of proxies) {
		proxy.close();
	}
}

fullTest('cluster: tuning: over slow links, members agree on a sufficient election timeout, and the dashboard shows it', async () => {
	const linked = await withFreshPorts(startWithSlowLinks);
	try {
		const { cluster } = linked;
		const agreed = async (): Promise<boolean> => {
			const seconds = await metricOfEach(cluster, 'quorate_tuning_election_timeout_seconds');
			const shown = (await nextState(await cluster.leader())).members.find(({ isSelf }) => isSelf)?.state?.electionMs;
			return new Set(seconds).size === 1 && seconds.every((each) => each >= NEEDED_SECONDS && each < 1 && shown === Math.round(1_000 * each));
		};
		await eventually(agreed, {
			what: 'the members and the dashboard to agree on a shorter timeout of at least four RTTs',
			withinMs: SETTLE_MS,
			everyMs: 500,
		});
		await (await cluster.leader()).client.put('far', 'away');
	} finally {
		await end(linked);
	}
});

test('cluster: tuning: members agree on a short election timeout, keep their leader, and keep the timeout after a restart', {
	timeout: 1_500_000,
}, async () => {
	await withCluster(3, { flags: FLAGS }, async (cluster) => {
		await cluster.leader();
		const leaderChanges = await metricOfEach(cluster, 'etcd_server_leader_changes_seen_total');
		const settled = await eventually(
			async () => {
				const seconds = await metricOfEach(cluster, 'quorate_tuning_election_timeout_seconds');
				return new Set(seconds).size === 1 && (seconds[0] ?? Infinity) <= SETTLED_SECONDS_MAX ? seconds : null;
			},
			{ what: 'the members to agree on an election timeout', withinMs: SETTLE_MS, everyMs: 500 },
		);
		console.log(`figure: the election timeout has settled at ${(settled[0] ?? 0) * 1_000} ms`);
		await delay(CALM_SECONDS * 1_000);
		assert.deepEqual(await metricOfEach(cluster, 'etcd_server_leader_changes_seen_total'), leaderChanges);

		const follower = await cluster.follower();
		await follower.stop();
		await follower.start();
		const agreed = async (): Promise<boolean> => new Set(await metricOfEach(cluster, 'quorate_tuning_election_timeout_seconds')).size === 1;
		await eventually(agreed, { what: 'the restarted member to use the same timeout as the others', everyMs: 250 });
	});
});
