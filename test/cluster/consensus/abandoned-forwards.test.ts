/** A follower cannot connect to the leader, but still receives its heartbeats. It must not deliver the writes that clients gave up on meanwhile. */
// Tier: extended
// Needs: gcc, linux
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fetchMetrics, figure } from '../../support/clients/metrics-text.ts';
import { eventually } from '../../support/eventually.ts';
import { startFaultyMembers } from '../../support/members/faulty-members.ts';
import { makeLeader } from '../../support/members/releases.ts';

test('cluster: abandoned forwards: after a reconnection, a follower sends only the writes that are still wanted', async (t) => {
	const { cluster, nodes, end } = await startFaultyMembers({ 'election-timeout': '5000' });
	t.after(end);
	const [{ member: leader, relay }, { member: follower }] = nodes;
	await makeLeader(cluster, leader);
	await follower.client.put('key', 'first');
	const { memberId } = await follower.client.status();
	const logged = follower.lines.length;
	relay.reject(new RegExp(`x-server-from: 0*${memberId}\r`, 'i'));
	await eventually(() => follower.lines.slice(logged).some((line) => line.includes('could not connect')), { what: 'a failed redial' });
	// The follower may campaign when its redials fail, and the next heartbeat makes it follow the leader again.
	await eventually(async () => figure(await fetchMetrics(follower.clientUrl), 'etcd_server_has_leader') === 1, { what: 'a heartbeat' });

	const client = new AbortController();
	const body = JSON.stringify({ key: btoa('key'), value: btoa('abandoned') });
	const abandoned = fetch(`${follower.clientUrl}/v3/kv/put`, { method: 'POST', body, signal: client.signal });
	const wanted = follower.client.put('wanted', 'value');
	await eventually(async () => figure(await fetchMetrics(follower.clientUrl), 'etcd_server_proposals_pending') === 2, { what: 'both proposals' });
	client.abort();
	await assert.rejects(abandoned);
	await leader.client.put('key', 'later');
	relay.heal();

	await wanted;
	// This put follows everything that the follower had queued.
	await follower.client.put('last', '');
	assert.equal(await leader.client.get('key'), 'later');
});
