/** A test cluster whose members run on the hosts of a packet network. */
import { join } from 'node:path';
import { makeTempDirectory } from '../cleanup.ts';
import { Cluster, type ClusterOptions, runOnCluster } from '../members/cluster.ts';
import { clusterSpec, formatInitialCluster, Member, type MemberAddresses, type MemberOptions } from '../members/member.ts';
import { PacketNetwork } from './packet-network.ts';

type Work = (cluster: Cluster, network: PacketNetwork) => Promise<void>;

export interface ShapedOptions extends ClusterOptions {
	/** Returns the addresses and the options of one member, in place of the defaults. */
	readonly customize?: (defaults: MemberAddresses) => Promise<MemberSetup>;
}

export interface MemberSetup {
	readonly addresses: MemberAddresses;
	readonly options: MemberOptions;
}

/** Like `withCluster`. A member has the same index in `cluster.members` as its host has in the network. All links are perfect at first. */
export async function withShapedCluster(count: number, { customize, ...options }: ShapedOptions, work: Work): Promise<void> {
	const network = await PacketNetwork.open(count);
	const directory = makeTempDirectory('cluster');
	const defaults = network.hosts.map(({ address }, i) => {
		const name = `m${i + 1}`;
		return { name, clientUrl: `http://${address}:2379`, peerUrl: `http://${address}:2380`, dataDir: join(directory, name) };
	});
	const setups = await Promise.all(defaults.map((addresses) => customize?.(addresses) ?? { addresses, options }));
	const initialCluster = formatInitialCluster(setups.map(({ addresses }) => addresses));
	const members = setups.map(({ addresses: own, options: ownOptions }, i) => {
		const spec = clusterSpec(own, ownOptions, initialCluster);
		const [command, namespace] = network.host(i).enter;
		return new Member({ ...spec, command, args: [namespace, spec.command, ...spec.args] }, own);
	});
	await runOnCluster(new Cluster(members, options, directory), async (cluster) => {
		await cluster.startAll();
		await work(cluster, network);
	}).finally(() => network.close());
}
