/**
 * Compares /metrics with Debian's etcd. Every etcd metric must exist with the same type, labels and buckets, unless it is listed as omitted with a
 * reason. After the same requests, the request counters must be equal. `npm run metrics:check` runs only this file.
 */
// Tier: extended
// Placement: own
// Needs: etcd, linux
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { LeaseClient } from '../support/clients/lease-client.ts';
import { type Family, fetchMetrics, figure } from '../support/clients/metrics-text.ts';
import { eventually } from '../support/eventually.ts';
import { withCluster } from '../support/members/cluster.ts';
import { type Member, startEtcd, startMember } from '../support/members/member.ts';
import { known } from './known-differences.ts';
import { ABSENT, DASHBOARD_METRICS, NEWER_METRICS } from './metric-names.ts';

type Page = ReadonlyMap<string, Family>;

let ours: Page;
let theirs: Page;

before(async () => {
	const servers = [await startMember(), await startEtcd()];
	await Promise.all(servers.map(sendRequests));
	[ours, theirs] = (await Promise.all(servers.map(({ clientUrl }) => fetchMetrics(clientUrl)))) as [Page, Page];
	await Promise.all(servers.map((server) => server.stop()));
});

/** Sends the same requests to either server. */
async function sendRequests({ client, clientUrl }: Member): Promise<void> {
	await client.put('a', '1');
	await client.put('a', '22');
	await client.put('b', '333');
	await client.get('a');
	await client.range('\0', { rangeEnd: '\0', serializable: true });
	await client.delete('b');
	await client.compact(3);
	// The client chooses the lease ID, because a random server-chosen ID takes either eight or nine bytes.
	const leases = new LeaseClient(clientUrl);
	await leases.grant(7n, 600);
	await leases.revoke(7n);
	leases.close();
	await fetch(`${clientUrl}/health`);
	await fetch(`${clientUrl}/health`);
}

function reasonOf(name: string): string | undefined {
	return Object.entries(ABSENT).find(([, pattern]) => pattern.test(name))?.[0];
}

test('clients: metrics: every etcd metric is exported, or listed as omitted in the known differences', () => {
	const missing = [...theirs.keys()].filter((name) => !ours.has(name) && reasonOf(name) === undefined);
	assert.deepEqual(missing, []);
	assert.ok(theirs.size > 80, `etcd exports only ${theirs.size} metrics: the test does not query it correctly`);
});

test('clients: metrics: the additional metrics of etcd 3.7 are exported and have samples', () => {
	assert.deepEqual(
		NEWER_METRICS.filter((name) => (ours.get(name)?.samples.length ?? 0) === 0),
		[],
	);
});

test('clients: metrics: the metrics listed as omitted are absent and documented', () => {
	assert.deepEqual(
		[...ours.keys()].filter((name) => theirs.has(name) && reasonOf(name) !== undefined),
		[],
	);
	for (const name of Object.keys(ABSENT)) {
		known(name, /x/g, '');
	}
});

test('clients: metrics: metrics that both export have the same type, labels and buckets', () => {
	const shape = (family: Family | undefined): unknown => ({
		type: family?.type,
		labels: [...new Set(family?.samples.map(({ labels }) => Object.keys(labels).sort().join(' ')))].sort(),
		bounds: [...new Set(family?.samples.flatMap(({ labels }) => labels['le'] ?? []))],
	});
	const shapes = (page: Page): unknown =>
		Object.fromEntries([...theirs.keys()].filter((name) => ours.has(name)).map((name) => [name, shape(page.get(name))]));
	assert.deepEqual(shapes(ours), shapes(theirs));
});

test('clients: metrics: the request counters are equal after the same requests', () => {
	const methods = ['Put', 'Range', 'DeleteRange', 'Compact', 'LeaseGrant', 'LeaseRevoke'];
	const calls = methods.flatMap((grpc_method) => [
		['grpc_server_started_total', { grpc_method }],
		['grpc_server_handled_total', { grpc_method, grpc_code: 'OK' }],
		['grpc_server_msg_received_total', { grpc_method }],
		['grpc_server_msg_sent_total', { grpc_method }],
	]);
	const names = [
		'etcd_mvcc_put_total',
		'etcd_mvcc_delete_total',
		'etcd_mvcc_txn_total',
		'etcd_debugging_mvcc_put_total',
		'etcd_debugging_mvcc_total_put_size_in_bytes',
		'etcd_debugging_mvcc_current_revision',
		'etcd_debugging_mvcc_compact_revision',
		'etcd_debugging_mvcc_watcher_total',
		'etcd_debugging_lease_granted_total',
		'etcd_debugging_lease_revoked_total',
		'etcd_debugging_lease_ttl_total_sum',
		'etcd_network_client_grpc_received_bytes_total',
		'etcd_server_has_leader',
		'etcd_server_is_leader',
		'etcd_server_is_learner',
		'etcd_server_proposals_pending',
		'etcd_server_health_success',
		'etcd_server_health_failures',
	].map((name) => [name, {}]);
	const figures = (page: Page) =>
		[...calls, ...names].map(([name, labels]) => [name, labels, figure(page, name as string, labels as Record<string, string>)]);
	assert.deepEqual(figures(ours), figures(theirs));
});

test('clients: metrics: each of three members exports all metrics that dashboards and alerts use', async () => {
	await withCluster(3, {}, async (cluster) => {
		await cluster.members[0]?.client.put('a', '1');
		await cluster.leader();
		for (const { client, clientUrl } of cluster.members) {
			// A method's latency is exported only after its first call. The RTT is measured within a second.
			await client.get('a');
			await eventually(
				async () => {
					const page = await fetchMetrics(clientUrl);
					return DASHBOARD_METRICS.every((name) => (page.get(name)?.samples.length ?? 0) > 0) && rttSampleCount(page) > 0;
				},
				{ what: `${clientUrl} to export all ${DASHBOARD_METRICS.length} metrics`, everyMs: 300 },
			);
		}
	});
});

function rttSampleCount(page: Page): number {
	const { samples = [] } = page.get('etcd_network_peer_round_trip_time_seconds') ?? {};
	return samples.filter(({ name }) => name.endsWith('_count')).reduce((sum, { value }) => sum + value, 0);
}
