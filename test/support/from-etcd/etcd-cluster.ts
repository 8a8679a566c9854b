/** Runs an etcd cluster of any version, and can then replace it with quorate members on the same addresses and data directories. */
import assert from 'node:assert/strict';
import { makeTempDirectory } from '../cleanup.ts';
import { Cluster } from '../members/cluster.ts';
import { clusterSpec, etcdSpec, formatInitialCluster, Member, type MemberAddresses, makeAddresses, withFreshPorts } from '../members/member.ts';
import { killAll } from '../processes/server-process.ts';

export interface EtcdClusterOptions {
	/** The etcd binary, and whether it serves the v2 API. The default is Debian's etcd, which does. */
	readonly command?: string;
	readonly hasV2?: boolean;
	readonly flags?: Readonly<Record<string, string>>;
	/** Additional flags for m1 only. */
	readonly flagsOfFirst?: Readonly<Record<string, string>>;
}

export class EtcdCluster {
	readonly directory: string;
	readonly #addresses: readonly MemberAddresses[];
	readonly #options: EtcdClusterOptions;
	readonly members: readonly Member[];

	constructor(directory: string, addresses: readonly MemberAddresses[], options: EtcdClusterOptions) {
		this.directory = directory;
		this.#addresses = addresses;
		this.#options = options;
		this.members = this.#make();
	}

	#make(): readonly Member[] {
		const { command = 'etcd', hasV2 = true, flags = {}, flagsOfFirst = {} } = this.#options;
		return this.#addresses.map((each, i) => {
			const spec = etcdSpec(each, { flags: i === 0 ? { ...flags, ...flagsOfFirst } : flags }, this.initialCluster);
			const args = hasV2 ? spec.args : spec.args.filter((arg) => !arg.startsWith('--enable-v2'));
			return new Member({ ...spec, command, args, isReady: (line) => /serving (insecure )?client (requests|traffic)/.test(line) }, each);
		});
	}

	/** Returns a quorate cluster on the same addresses and directories, without starting it. */
	asQuorate(): Cluster {
		return new Cluster(
			this.#addresses.map((each) => new Member(clusterSpec(each, {}, this.initialCluster), each)),
			{},
			this.directory,
		);
	}

	/** Kills the members, but keeps the data directories for the quorate cluster. */
	async end(): Promise<void> {
		for (const { client } of this.members) {
			client.close();
		}
		await killAll(this.members.filter((member) => member.isRunning));
	}

	get initialCluster(): string {
		return formatInitialCluster(this.#addresses);
	}

	get clientUrls(): readonly string[] {
		return this.#addresses.map(({ clientUrl }) => clientUrl);
	}

	first(): Member {
		const [member] = this.members;
		assert.ok(member !== undefined, 'the cluster has no members');
		return member;
	}
}

/** Starts members m1 to mN, and waits until all are ready. */
export function startEtcdCluster(count: number, options: EtcdClusterOptions = {}): Promise<EtcdCluster> {
	return withFreshPorts(async () => {
		const directory = makeTempDirectory('from-etcd');
		const names = Array.from({ length: count }, (_, i) => `m${i + 1}`);
		const cluster = new EtcdCluster(directory, await makeAddresses(names, directory), options);
		await Promise.all(cluster.members.map((member) => member.start()));
		return cluster;
	});
}
