/** A cluster like one in production: its members have long names that differ only at the end, and a distance between them. */
import { makeTempDirectory } from '../cleanup.ts';
import { Cluster, type ClusterOptions } from '../members/cluster.ts';
import { clusterSpec, formatInitialCluster, Member, makeAddresses, withFreshPorts } from '../members/member.ts';
import { Relay } from '../network/relay.ts';

const NAMES = [1, 2, 3].map((number) => `prod-eu-west-control-plane-00${number}`);

export function startDistantCluster(rttMilliseconds: number, options: ClusterOptions): Promise<Cluster> {
	return withFreshPorts(async () => {
		const directory = makeTempDirectory('cluster');
		const addresses = await Promise.all(
			(await makeAddresses(NAMES, directory)).map(async (each) => {
				const relay = (await Relay.open(each.peerUrl)).unref();
				relay.delayMilliseconds = rttMilliseconds / 2;
				return { ...each, relayUrl: relay.url };
			}),
		);
		const members = addresses.map((each) => new Member(clusterSpec(each, options, formatInitialCluster(addresses)), each));
		const cluster = new Cluster(members, options, directory);
		await cluster.startAll().catch(async (error: unknown) => {
			await cluster.destroy();
			throw error;
		});
		return cluster;
	});
}
