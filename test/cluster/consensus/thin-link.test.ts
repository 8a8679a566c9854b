/** Real packets on a link that needs longer for one append than the connection's timeout. */
// Tier: extended
// Needs: root, ip, gcc
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { eventually } from '../../support/eventually.ts';
import { withShapedCluster } from '../../support/network/shaped-cluster.ts';

const VALUES = 2;
const VALUE_BYTES = 1_000_000;
/** A connection times out after 2.5 s, and a request after 11 s. */
const OPTIONS = { flags: { 'heartbeat-interval': '50', 'election-timeout': '3000' } };

test('consensus: a follower behind a thin link is sent each entry once', async () => {
	await withShapedCluster(3, OPTIONS, async (cluster, network) => {
		const [leader, follower] = [await cluster.leader(), await cluster.follower()];
		const link = { to: cluster.members.indexOf(follower) };
		await network.shape({ megabits: 2 }, link);
		const sentBytes = async () => {
			const text = await (await fetch(`${leader.clientUrl}/metrics`)).text();
			return Math.max(...Array.from(text.matchAll(/^etcd_network_peer_sent_bytes_total\S* (\S+)$/gm), ([, bytes]) => Number(bytes)));
		};
		for (let i = 0; i < VALUES; i++) {
			await leader.client.put(`key-${i}`, randomBytes(0.75 * VALUE_BYTES).toString('base64'));
		}
		const revision = await leader.client.put('last', 'value');
		await eventually(async () => (await follower.client.status()).revision >= revision, { what: 'the follower to catch up', withinMs: 90_000 });
		assert.equal(Math.round((await sentBytes()) / VALUE_BYTES), VALUES);
	});
});

test('consensus: a follower with a thin uplink forwards a large put', async () => {
	await withShapedCluster(3, OPTIONS, async (cluster, network) => {
		const [leader, follower] = [await cluster.leader(), await cluster.follower()];
		await network.shape({ megabits: 2 }, { from: cluster.members.indexOf(follower) });
		const value = randomBytes(0.75 * VALUE_BYTES).toString('base64');
		await follower.client.put('key', value, 30_000);
		assert.ok((await leader.client.get('key')) === value);
	});
});
