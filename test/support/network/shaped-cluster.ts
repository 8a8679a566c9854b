/** A test cluster whose members run on the hosts of a packet network. */
import { join } from 'node:path';
import { makeTempDirectory } from '../cleanup.ts';
import { Cluster, type ClusterOptions, runOnCluster } from '../members/cluster.ts';
import { clusterSpec, formatInitialCluster, Member } from '../members/member.ts';
import { PacketNetwork } from './packet-network.ts';

type Work = (cluster: Cluster, network: PacketNetwork) => Promise<void>;

/** Like `withCluster`. A member has the same index in `cluster.members` as its host has in the network. All links are perfect at first. */
export async function withShapedCluster(count: number, options: ClusterOptions, work: Work): Promise<void> {
	const network = await PacketNetwork.open(count);
	const directory = makeTempDirectory('cluster');
	const addresses = network.hosts.map(({ address }, i) => {
		const name = `m${i + 1}`;
		return { name, clientUrl: `http://${address}:2379`, peerUrl: `http://${address}:2380`, dataDir: join(directory, name) };
	});
	const members = addresses.map((own, i) => {
		const spec = clusterSpec(own, options, formatInitialCluster(addresses));
		const [command, namespace] = network.host(i).enter;
		return new Member({ ...spec, command, args: [namespace, spec.command, ...spec.args] }, own);
	});
	await runOnCluster(new Cluster(members, options, directory), async (cluster) => {
		await cluster.startAll();
		await work(cluster, network);
	}).finally(() => network.close());
}
