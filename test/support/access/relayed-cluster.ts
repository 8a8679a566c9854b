/** A cluster whose third member receives all peer traffic through a relay, so that a test can hold it back. */
import { makeTempDirectory } from '../cleanup.ts';
import { Cluster } from '../members/cluster.ts';
import { clusterSpec, formatInitialCluster, Member, type MemberAddresses, makeAddresses } from '../members/member.ts';
import { Relay } from '../network/relay.ts';

type Flags = Readonly<Record<string, string>>;

/** The third member starts last, so it is a follower. */
export async function startRelayedCluster(flags: Flags, flagsOfThird: Flags = {}) {
	const directory = makeTempDirectory('relayed');
	const [first, second, third] = (await makeAddresses(['m1', 'm2', 'm3'], directory, true)) as [MemberAddresses, MemberAddresses, MemberAddresses];
	const relay = (await Relay.open(third.peerUrl)).unref();
	const addresses = [first, second, { ...third, relayUrl: relay.url }];
	const members = addresses.map((each) => {
		const own = each.name === third.name ? { ...flags, ...flagsOfThird } : flags;
		return new Member(clusterSpec(each, { flags: own }, formatInitialCluster(addresses)), each);
	}) as [Member, Member, Member];
	const cluster = new Cluster(members, { flags }, directory);
	try {
		await Promise.all([members[0].start(), members[1].start()]);
		await members[2].start();
	} catch (error) {
		await cluster.destroy();
		throw error;
	}
	return { cluster, members, addresses, relay };
}
