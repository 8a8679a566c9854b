/** Runs three members of quorate or etcd with default timeouts, each on its own loop mount. */
import { join } from 'node:path';
import { makeTempDirectory } from '../support/cleanup.ts';
import { Cluster } from '../support/members/cluster.ts';
import {
	clusterSpec,
	etcdSpec,
	formatInitialCluster,
	Member,
	type MemberAddresses,
	makeAddresses,
	withFreshPorts,
} from '../support/members/member.ts';
import { LoopDisk } from '../support/storage/loop-disk.ts';

export interface DiskClusterOptions {
	readonly flags: Readonly<Record<string, string>>;
	/** Path of the etcd binary. If absent, the members run quorate. */
	readonly etcd?: string;
	/** Each member also logs to a file on its own disk. */
	readonly logsToDisk?: boolean;
}

export type DiskOf = (member: Member) => LoopDisk;

function makeMember(addresses: MemberAddresses, disk: LoopDisk, initialCluster: string, options: DiskClusterOptions): Member {
	const outputs = options.logsToDisk === true ? { 'log-outputs': `stderr,${join(disk.path, 'log')}` } : {};
	const flags = { 'election-timeout': '1000', ...outputs, ...options.flags };
	if (options.etcd === undefined) {
		return new Member(clusterSpec(addresses, { flags }, initialCluster), addresses);
	}
	const spec = etcdSpec(addresses, { flags }, initialCluster);
	const args = spec.args.filter((arg) => !arg.startsWith('--enable-v2'));
	return new Member({ ...spec, command: options.etcd, args, isReady: (line) => line.includes('serving client traffic') }, addresses);
}

export function withDiskCluster(options: DiskClusterOptions, work: (cluster: Cluster, diskOf: DiskOf) => Promise<void>): Promise<void> {
	return withFreshPorts(async () => {
		const directory = makeTempDirectory('disk-cluster');
		const addresses = await makeAddresses(['m1', 'm2', 'm3'], directory);
		const disks = new Map<Member, LoopDisk>();
		for (const each of addresses) {
			const disk = new LoopDisk();
			disks.set(makeMember({ ...each, dataDir: join(disk.path, 'data') }, disk, formatInitialCluster(addresses), options), disk);
		}
		const cluster = new Cluster([...disks.keys()], {}, directory);
		try {
			await cluster.startAll();
			await work(cluster, (member) => disks.get(member) as LoopDisk);
		} catch (error) {
			console.log(`logs kept in ${cluster.saveLogs()}`);
			throw error;
		} finally {
			// A process cannot exit while one of its threads is blocked on a frozen file system.
			for (const disk of disks.values()) {
				disk.thaw();
			}
			if (options.etcd === undefined) {
				await cluster.stopAll();
			}
			await cluster.destroy();
			for (const disk of disks.values()) {
				disk.close();
			}
		}
	});
}
