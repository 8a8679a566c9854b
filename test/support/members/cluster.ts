/** A test cluster of real member processes. It adds and removes members, compares their stores, and saves their logs when a test fails. */
import assert from 'node:assert/strict';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, before } from 'node:test';
import { makeTempDirectory } from '../cleanup.ts';
import { eventually } from '../eventually.ts';
import type { Ended } from '../processes/server-process.ts';
import { clusterSpec, formatInitialCluster, Member, type MemberAddresses, type MemberOptions, makeAddresses, withFreshPorts } from './member.ts';
import { MemberSet } from './member-set.ts';

export type ClusterOptions = Omit<MemberOptions, 'name' | 'dataDir'> & {
	/** Puts a relay in front of the peer port of each founding member. */
	readonly hasRelays?: boolean;
	/** Each member's name is this and its number. Default: m. */
	readonly namePrefix?: string;
};

const CATCH_UP_MS = 60_000;
const HASH_DEADLINE_MS = 30_000;

export class Cluster extends MemberSet<Member> {
	readonly #options: ClusterOptions;
	readonly #directory: string;

	constructor(members: readonly Member[], options: ClusterOptions, directory: string) {
		super(members, directory);
		this.#options = options;
		this.#directory = directory;
	}

	/** Allocates addresses for an additional member, without starting it or adding it to `members`. */
	async address(name: string): Promise<MemberAddresses> {
		const [addresses] = await makeAddresses([name], this.#directory);
		return addresses as MemberAddresses;
	}

	/** Starts a member that was added with `member add`, and appends it to `members`. `initialCluster` lists all members, including this one. */
	async join(addresses: MemberAddresses, initialCluster: string): Promise<Member> {
		const flags = { ...this.#options.flags, 'initial-cluster-state': 'existing' };
		const member = new Member(clusterSpec(addresses, { ...this.#options, flags }, initialCluster), addresses);
		this.members = [...this.members, member];
		await member.start();
		return member;
	}

	/** Starts a member that finds the cluster by itself, for example with a join token, and appends it to `members`. */
	async adopt(member: Member): Promise<void> {
		this.members = [...this.members, member];
		await member.start();
	}

	/** Waits for a removed member to exit, drops it from `members`, and returns how it exited. */
	async leave(member: Member): Promise<Ended> {
		const ended = await member.ended;
		member.client.close();
		this.members = this.members.filter((each) => each !== member);
		return ended;
	}

	/** Waits until every member has reached the highest revision of any member, and asserts that all stores have the same hash at that revision. */
	async assertEqualStores(): Promise<void> {
		const statuses = await Promise.all(this.members.map((member) => member.client.status()));
		let revision = Math.max(...statuses.map((status) => status.revision));
		for (const member of this.members) {
			const what = `${member.name} to reach revision ${revision}`;
			await eventually(async () => (await member.client.status()).revision >= revision, { what, withinMs: CATCH_UP_MS });
		}
		const hashes = await eventually(
			async () => {
				const read = await Promise.all(this.members.map((member) => member.client.hashKv(revision, HASH_DEADLINE_MS)));
				if (new Set(read.map(({ compactRevision }) => compactRevision)).size === 1) {
					return read;
				}
				// The hash at a compacted revision covers the history since the previous compaction, and a member that was down may have applied both at
				// once. Advance the revision and retry.
				revision = (await this.members[0]?.client.put('compared', '')) ?? revision;
				return null;
			},
			{ what: 'hashes with the same compact revision', withinMs: CATCH_UP_MS },
		);
		const named = this.members.map((member, i) => `${member.name} ${hashes[i]?.hash}`);
		assert.equal(new Set(hashes.map(({ hash }) => hash)).size, 1, `hashes of revision ${revision} differ: ${named.join(', ')}`);
	}

	async stopAll(): Promise<void> {
		await Promise.all(this.members.map((member) => member.stop()));
	}

	async startAll(): Promise<void> {
		await Promise.all(this.members.map((member) => member.start()));
	}

	/** Writes each member's log to a new directory, and returns its path. */
	saveLogs(): string {
		const directory = mkdtempSync(join(tmpdir(), 'quorate-failed-'));
		for (const member of this.members) {
			writeFileSync(join(directory, `${member.name}.log`), `${member.lines.join('\n')}\n`);
		}
		return directory;
	}
}

/** Starts a new cluster with members m1 to mN, and waits until all are ready. */
export function startCluster(count: number, options: ClusterOptions = {}): Promise<Cluster> {
	return withFreshPorts(async () => {
		const directory = makeTempDirectory('cluster');
		const names = Array.from({ length: count }, (_, i) => `${options.namePrefix ?? 'm'}${i + 1}`);
		const addresses = await makeAddresses(names, directory, options.hasRelays);
		const initialCluster = formatInitialCluster(addresses);
		const cluster = new Cluster(
			addresses.map((each) => new Member(clusterSpec(each, options, initialCluster), each)),
			options,
			directory,
		);
		try {
			await cluster.startAll();
		} catch (error) {
			await cluster.destroy();
			throw error;
		}
		return cluster;
	});
}

/** Runs `work` against a new cluster, and destroys the cluster afterward. On failure it saves the members' logs, and the error gives their path. */
export async function withCluster(count: number, options: ClusterOptions, work: (cluster: Cluster) => Promise<void>): Promise<void> {
	await runOnCluster(await startCluster(count, options), work);
}

/** Like `withCluster`, for a cluster that the caller has created. */
export async function runOnCluster(cluster: Cluster, work: (cluster: Cluster) => Promise<void>): Promise<void> {
	try {
		await work(cluster);
	} catch (error) {
		const tails = cluster.members.map((member) => `== ${member.name} ==\n${member.tail(10)}`).join('\n');
		throw new Error(`${String(error)}\nlogs kept in ${cluster.saveLogs()}\n${tails}`, { cause: error });
	} finally {
		await cluster.destroy();
	}
}

/**
 * Shares one cluster among all tests of a file or `describe` block. Each test sees the state that the previous one left, so the tests must not
 * interfere with each other. No other hook may use the cluster, because the hooks of a file run concurrently. Logs are saved if a test fails.
 */
export function useCluster(count: number, options: ClusterOptions = {}): () => Cluster {
	let cluster: Cluster | null = null;
	const started = (): Cluster => {
		assert.ok(cluster !== null, 'the cluster has not been started');
		return cluster;
	};
	before(async () => {
		cluster = await startCluster(count, options);
	});
	afterEach((context) => {
		if ('passed' in context && !context.passed) {
			console.log(`logs kept in ${started().saveLogs()}`);
		}
	});
	after(() => cluster?.destroy());
	return started;
}
