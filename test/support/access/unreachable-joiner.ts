/** A cluster of two voters, and a third voter that has been added but receives no peer traffic, so that it never learns the users and roles. */
import type { TestContext } from 'node:test';
import { eventually } from '../eventually.ts';
import { type ClusterOptions, startCluster } from '../members/cluster.ts';
import { clusterSpec, formatInitialCluster, Member } from '../members/member.ts';
import { Relay } from '../network/relay.ts';

/** Returns once the joiner has given up waiting for a leader. */
export async function startUnreachableJoiner(t: TestContext, options: Pick<ClusterOptions, 'wrap'> = {}) {
	const cluster = await startCluster(2, { ...options, hasRelays: true, flags: { 'election-timeout': '2000' } });
	t.after(() => cluster.destroy());
	const addresses = await cluster.address('m3');
	const relay = await Relay.open(addresses.peerUrl);
	t.after(() => relay.close());
	relay.cut();
	const add = async () => {
		const body = JSON.stringify({ peerURLs: [relay.url] });
		const response = await fetch(`${cluster.members[0].clientUrl}/v3/cluster/member/add`, { method: 'POST', body });
		return response.ok && ((await response.json()) as { readonly members: readonly { name?: string; peerURLs: string[] }[] });
	};
	const { members } = await eventually(add, { what: 'member add', everyMs: 250 });
	const initialCluster = formatInitialCluster(members.map(({ name, peerURLs }) => ({ name: name ?? 'm3', peerUrl: peerURLs[0] })));
	const own = { ...addresses, relayUrl: relay.url };
	const joiner = new Member(clusterSpec(own, { ...options, flags: { 'initial-cluster-state': 'existing' } }, initialCluster), own);
	// The member never becomes ready.
	joiner.start().catch(() => null);
	t.after(() => joiner.kill());
	const isRefusing = async (): Promise<boolean> => {
		const response = await fetch(`${joiner.clientUrl}/v3/kv/range`, { method: 'POST', body: JSON.stringify({ key: btoa('k') }) });
		return (await response.text()).includes('has not caught up');
	};
	await eventually(isRefusing, { what: 'the joiner to refuse a read' });
	return { voters: cluster.members, joiner };
}
