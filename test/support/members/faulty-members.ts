/** Members with fault injection at run time: peer traffic to each passes through a relay, and each has a faulty disk (disk-faults.c). */
import assert from 'node:assert/strict';
import { makeTempDirectory } from '../cleanup.ts';
import { Relay } from '../network/relay.ts';
import { DiskFaults } from '../storage/disk-faults.ts';
import { Cluster } from './cluster.ts';
import { clusterSpec, Member, type MemberOptions, makeAddresses, withFreshPorts } from './member.ts';

export interface FaultyNode {
	readonly member: Member;
	/** All other members reach this member through the relay. */
	readonly relay: Relay;
	readonly faults: DiskFaults;
}

export interface FaultyMembers {
	readonly cluster: Cluster;
	readonly nodes: readonly FaultyNode[];
	end(): Promise<void>;
}

/** `flags` apply to every member. */
export async function startFaultyMembers(
	flags: Readonly<Record<string, string>> = {},
	wrap?: MemberOptions['wrap'],
	size = 3,
): Promise<FaultyMembers> {
	const { directory, nodes } = await withFreshPorts(() => start(flags, wrap, size));
	const cluster = new Cluster(
		nodes.map(({ member }) => member),
		{ flags },
		directory,
	);
	const end = async (): Promise<void> => {
		for (const { relay, faults } of nodes) {
			relay.close();
			faults.close();
		}
		await cluster.destroy();
	};
	return { cluster, nodes, end };
}

/** Leaves nothing running if it fails, and uses a new directory each time, so that it can be retried. */
async function start(
	flags: Readonly<Record<string, string>>,
	wrap: MemberOptions['wrap'],
	size: number,
): Promise<{ readonly directory: string; readonly nodes: readonly FaultyNode[] }> {
	const directory = makeTempDirectory('faulty');
	const names = Array.from({ length: size }, (_, i) => `m${i + 1}`);
	const addresses = await makeAddresses(names, directory);
	const relays = await Promise.all(addresses.map(({ peerUrl }) => Relay.open(peerUrl)));
	const initialCluster = addresses.map(({ name }, i) => `${name}=${relays[i]?.url}`).join(',');
	const nodes = addresses.map((address, i) => {
		const relay = relays[i];
		assert.ok(relay !== undefined, 'a member has no relay');
		const faults = new DiskFaults(address.dataDir);
		// A long election timeout, because these tests check the dashboard and not elections.
		const all = { 'initial-advertise-peer-urls': relay.url, 'election-timeout': '3000', ...flags };
		return { member: new Member(clusterSpec(address, { flags: all, env: faults.environment, wrap }, initialCluster), address), relay, faults };
	});
	try {
		await Promise.all(nodes.map(({ member }) => member.start()));
	} catch (error) {
		for (const { member, relay, faults } of nodes) {
			await member.kill();
			member.client.close();
			relay.close();
			faults.close();
		}
		throw error;
	}
	return { directory, nodes };
}
