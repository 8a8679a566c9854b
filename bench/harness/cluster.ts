/** A cluster of quorate or etcd with new data directories, and optionally with delaying proxies, a packet network or volumes. */
import { mkdirSync, mkdtempSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { MemberSet } from '../../test/support/members/member-set.ts';
import type { DelayStats } from '../../test/support/network/delayed-pipe.ts';
import { freePorts } from '../../test/support/network/free-ports.ts';
import { type Link, NO_DELAY, seededRandom } from '../../test/support/network/link-delay.ts';
import type { PacketNetwork, Shape } from '../../test/support/network/packet-network.ts';
import { Relay } from '../../test/support/network/relay.ts';
import { BenchMember, type MemberOptions, programOf } from './member.ts';
import { ownerOf } from './socket-owner.ts';
import { Volume, type VolumeOptions } from './volume.ts';

/** Members are identified by their index. */
export interface Layout {
	/** Default: 1. */
	readonly members?: number;
	/** `directory` is the parent of the member's data directory. */
	readonly member?: (index: number) => Pick<MemberOptions, 'flags' | 'env' | 'cgroups'> & { readonly directory?: string; readonly system?: string };
	/** Adds proxies between the members, which follow `shape`. */
	readonly hasProxies?: boolean;
	/** Adds proxies that follow this function instead. It is called for every chunk, so a link can change. */
	readonly link?: (pair: readonly [number, number]) => Link;
	/** Connects the members by a packet network instead of proxies. It needs root. */
	readonly hasPackets?: boolean;
	/** Gives each member a volume. It needs root. */
	readonly volume?: VolumeOptions;
	/** If true, the last member is not in the initial cluster. The caller adds it and starts it. */
	readonly hasJoiner?: boolean;
}

export interface ClusterOptions extends Layout, Pick<MemberOptions, 'system' | 'tlsFiles' | 'quotaBytes'> {
	readonly dataRoot: string;
	/** Default: 1. */
	readonly seed?: number;
}

/** Each benchmark process has its own loopback address, so that concurrent benchmarks cannot take each other's ports. */
const OWN_HOST = `127.${1 + (process.pid >> 16)}.${(process.pid >> 8) & 255}.${process.pid & 255}`;
/** The address in the certificates. */
const TLS_HOST = '127.0.0.1';
const STATUS_DEADLINE_MS = 2_000;

export class BenchCluster extends MemberSet<BenchMember> {
	/** How long the proxies have delayed bytes. */
	readonly held: DelayStats = { parts: 0, milliseconds: 0 };
	/** The number of packet losses that the proxies have modelled. */
	losses = 0;
	network: PacketNetwork | null = null;
	volumes: readonly Volume[] = [];
	protected override readonly statusDeadlineMs = STATUS_DEADLINE_MS;
	/** One for each dialed member, with its links by the index of the dialing member. */
	readonly #proxies: { readonly proxy: Relay; readonly links: readonly (() => Link)[] }[] = [];
	#link = NO_DELAY;
	/** The member whose links differ from the others. */
	#exception: { readonly index: number; readonly link: Link } | null = null;

	/** The cluster closes the network when it shuts down. */
	static async start(options: ClusterOptions, network: PacketNetwork | null = null): Promise<BenchCluster> {
		const { members: count = 1, link, volume, dataRoot, seed = 1 } = options;
		const hasProxies = options.hasProxies === true || link !== undefined;
		const volumes = volume === undefined ? [] : Array.from({ length: count }, () => new Volume(volume));
		mkdirSync(dataRoot, { recursive: true });
		const root = mkdtempSync(resolve(dataRoot, 'cluster-'));
		const [scheme, host] = options.tlsFiles ? ['https', TLS_HOST] : ['http', OWN_HOST];
		const ports = await freePorts(3 * count);
		const addresses = Array.from({ length: count }, (_, i) => {
			const [clientPort = 0, peerPort = 0, proxyPort = 0] = ports.slice(3 * i);
			const { address = host, enter = [] } = network?.host(i) ?? {};
			return {
				name: `m${i}`,
				host: address,
				enter,
				clientPort,
				peerPort,
				peerUrl: `${scheme}://${address}:${hasProxies ? proxyPort : peerPort}`,
			};
		});
		const founders = addresses.slice(0, options.hasJoiner === true ? -1 : count);
		const members: BenchMember[] = [];
		for (const [i, own] of addresses.entries()) {
			const { flags = [], env = {}, cgroups = [], directory: parent = root, system = options.system } = { ...volumes[i], ...options.member?.(i) };
			const paths = { directory: join(root, own.name), dataDirectory: join(parent, own.name, 'data') };
			members.push(new BenchMember({ ...options, ...own, ...paths, system, flags, env, cgroups, founders }, await programOf(system)));
		}
		const cluster = new BenchCluster(members, root);
		cluster.network = network;
		cluster.volumes = volumes;
		try {
			if (hasProxies) {
				await cluster.#openProxies(link ?? ((pair) => cluster.#linkOf(pair)), { host, seed });
			}
			await startAll(members.slice(0, founders.length));
		} catch (error) {
			// The directory is kept, because the error refers to a log in it.
			await cluster.shutDown();
			throw error;
		}
		return cluster;
	}

	get endpoints(): readonly string[] {
		return this.members.map(({ endpoint }) => endpoint);
	}

	get pids(): readonly number[] {
		return this.members.flatMap(({ pids }) => pids);
	}

	member(index: number): BenchMember {
		const member = this.members[index];
		if (member === undefined) {
			throw new Error(`the cluster has no member ${index}`);
		}
		return member;
	}

	/** Replaces the shape of all links, or of the links of one member. The proxies have no bandwidth limit. */
	async shape(shape: Shape, member?: BenchMember): Promise<void> {
		const link = { ...NO_DELAY, ...shape };
		if (member === undefined) {
			this.#link = link;
		}
		this.#exception = member === undefined ? null : { index: this.members.indexOf(member), link };
		await this.network?.shape(shape, this.#exception === null ? {} : { host: this.#exception.index });
	}

	get hasProxies(): boolean {
		return this.#proxies.length > 0;
	}

	delayDisks(milliseconds: number): void {
		for (const volume of this.volumes) {
			volume.delay(milliseconds);
		}
	}

	/** Resets the connections between two members, and returns their number. */
	resetLink([a, b]: readonly [number, number]): number {
		const reset = (dialed: number, dialing: number): number => {
			const link = this.#proxies[dialed]?.links[dialing];
			return link === undefined ? 0 : (this.#proxies[dialed]?.proxy.reset(link) ?? 0);
		};
		return reset(a, b) + reset(b, a);
	}

	/** Restarts a killed member, and waits until it has caught up with the leader's index at the time of the restart. */
	async restart(member: BenchMember): Promise<void> {
		await member.start();
		const { raftIndex } = await (await this.leader()).client.status(STATUS_DEADLINE_MS);
		await member.until('caught up', async () => (await member.client.status(STATUS_DEADLINE_MS)).raftIndex >= raftIndex, 50);
	}

	async restartAll(): Promise<void> {
		// Stop the members one at a time. An etcd leader otherwise waits for seconds to transfer leadership to a member that is also stopping.
		for (const member of this.members) {
			await member.stop();
		}
		await startAll(this.members);
	}

	protected override async shutDown(): Promise<void> {
		await super.shutDown();
		for (const { proxy } of this.#proxies) {
			proxy.close();
		}
		this.network?.close();
		for (const volume of this.volumes) {
			volume.remove();
		}
	}

	#linkOf(pair: readonly number[]): Link {
		return this.#exception !== null && pair.includes(this.#exception.index) ? this.#exception.link : this.#link;
	}

	async #openProxies(link: NonNullable<Layout['link']>, { host, seed }: { readonly host: string; readonly seed: number }): Promise<void> {
		for (const [dialed, { options }] of this.members.entries()) {
			const port = Number(new URL(options.peerUrl).port);
			const links = this.members.map((_, dialing) => () => link([dialing, dialed]));
			const linkOf = async (localPort: number): Promise<(() => Link) | null> => {
				const pid = await ownerOf({ localPort, remotePort: port }, this.pids);
				return links[this.members.findIndex(({ pids }) => pids[0] === pid)] ?? null;
			};
			const model = { random: seededRandom(seed + dialed), stats: this.held, onLoss: () => this.losses++, linkOf };
			this.#proxies.push({ proxy: await Relay.open(`http://${host}:${options.peerPort}`, { host, port, passesReverse: true, ...model }), links });
		}
	}
}

async function startAll(members: readonly BenchMember[]): Promise<void> {
	for (const member of members) {
		member.launch();
	}
	await Promise.all(members.map((member) => member.untilHealthy()));
}
