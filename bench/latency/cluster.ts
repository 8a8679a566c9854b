/**
 * Runs a quorate or etcd cluster for the leader-latency benchmark, with delaying proxies between the members if the scenario needs them. It finds the
 * leader, and kills and restarts members. The tests' Cluster does not fit: it runs from source, without proxies or a choice of disk.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { eventually } from '../../test/support/eventually.ts';
import { freePorts } from '../../test/support/free-ports.ts';
import { KvClient, type MemberStatus } from '../../test/support/kv-client.ts';
import { fetchMetrics, figure } from '../../test/support/metrics-text.ts';
import { killAll, ServerProcess } from '../../test/support/server-process.ts';
import { etcdProgram } from '../load/etcd.ts';
import { type Link, seededRandom } from '../load/link-delay.ts';
import { type DelayStats, LinkProxy } from '../load/link-proxy.ts';
import { ownerOf } from '../load/socket-owner.ts';
import { linkBetween, needsProxies, type Scenario } from './scenarios.ts';

export type SystemName = 'quorate' | 'etcd';

export interface ClusterOptions {
	readonly system: SystemName;
	readonly scenario: Scenario;
	readonly dataRoot: string;
	readonly seed: number;
	/** Additional flags for each member, including the leading dashes. */
	readonly flags: readonly string[];
	readonly layout?: Layout;
	/** The built checkout of quorate to run. Defaults to this one. */
	readonly checkout?: string;
}

/** What a `Scenario` cannot describe. Members are identified by their index. */
export interface Layout {
	readonly member?: (index: number) => MemberSettings;
	/** Replaces the scenario's links. It is called for every chunk, so a link can change. */
	readonly link?: (pair: readonly [number, number]) => Link;
	/** If true, the last member is not in the initial cluster. The caller adds it and starts it. */
	readonly hasJoiner?: boolean;
}

export interface MemberSettings {
	readonly flags?: readonly string[];
	readonly env?: Readonly<Record<string, string>>;
	/** The parent of the data directory. */
	readonly directory?: string;
}

/** Each benchmark process has its own loopback address, so that concurrent benchmarks cannot take each other's ports. */
const HOST = `127.${1 + (process.pid >> 16)}.${(process.pid >> 8) & 255}.${process.pid & 255}`;
const LAUNCHER = 'dist/src/cli/launcher.js';
const ETCD_QUOTA_BYTES = 8 * 2 ** 30;
const STATUS_DEADLINE_MS = 2_000;
const ELECTION_WITHIN_MS = 60_000;
const SETTLE_WITHIN_MS = 600_000;
/** Three of the tuner's calm periods (raft/tuning/tuner.ts), after each of which it may lower the timeout. */
const SETTLED_MS = 30_000;
const READY_LINE = /ready to serve client requests|serving (insecure )?client requests on/;

export interface BenchMember {
	readonly server: ServerProcess;
	readonly client: KvClient;
	/** host:port for the load generator. */
	readonly endpoint: string;
	readonly peerUrl: string;
	readonly peerPort: number;
	readonly proxyPort: number;
}

interface ClusterSetup {
	readonly options: ClusterOptions;
	readonly directory: string;
	readonly ports: readonly number[];
	/** Path of the etcd binary, or null to run quorate. */
	readonly etcd: string | null;
}

export class BenchCluster {
	readonly system: SystemName;
	readonly scenario: Scenario;
	readonly members: readonly BenchMember[];
	/** How long the proxies have delayed bytes. */
	readonly held: DelayStats = { parts: 0, milliseconds: 0 };
	/** The number of packet losses that the proxies have modelled. */
	losses = 0;
	readonly #directory: string;
	readonly #isAutoTuned: boolean;
	readonly #proxies: LinkProxy[] = [];
	/** The links, by the index of the dialed member and then of the dialing member. */
	readonly #links: readonly (readonly (() => Link)[])[];
	#slow: BenchMember | null = null;

	static async start(options: ClusterOptions): Promise<BenchCluster> {
		const { system, scenario, dataRoot, seed } = options;
		mkdirSync(dataRoot, { recursive: true });
		const directory = mkdtempSync(resolve(dataRoot, `${system}-${scenario.name}-`));
		const etcd = system === 'etcd' ? await etcdProgram(system) : null;
		const cluster = new BenchCluster({ options, directory, ports: await freePorts(scenario.members * 3), etcd });
		try {
			if (hasProxies(options)) {
				await cluster.#openProxies(seed);
			}
			await Promise.all(cluster.members.slice(0, foundersOf(options)).map(({ server }) => server.start()));
			await cluster.leader();
			if (scenario.isOneDown) {
				await (await cluster.aFollower()).server.kill();
			}
		} catch (error) {
			await cluster.stop();
			throw error;
		}
		return cluster;
	}

	private constructor({ options, directory, ports, etcd }: ClusterSetup) {
		this.system = options.system;
		this.scenario = options.scenario;
		this.#directory = directory;
		this.#isAutoTuned = options.flags.includes('--tuning=auto');
		const { members: count } = options.scenario;
		const peerUrl = (i: number): string => `http://${HOST}:${ports[(hasProxies(options) ? 2 * count : count) + i]}`;
		const clusterOf = (length: number): string => Array.from({ length }, (_, i) => `m${i}=${peerUrl(i)}`).join(',');
		const founders = foundersOf(options);
		this.members = Array.from({ length: count }, (_, i) => {
			const endpoint = `${HOST}:${ports[i]}`;
			const peerPort = ports[count + i] ?? 0;
			const urls = ['--listen-client-urls', `http://${endpoint}`, '--advertise-client-urls', `http://${endpoint}`];
			const peers = ['--listen-peer-urls', `http://${HOST}:${peerPort}`, '--initial-advertise-peer-urls', peerUrl(i)];
			const { flags = [], env = {}, directory: parent = directory } = options.layout?.member?.(i) ?? {};
			const initial = i < founders ? [clusterOf(founders)] : [clusterOf(count), '--initial-cluster-state', 'existing'];
			const own = ['--name', `m${i}`, '--data-dir', join(parent, `m${i}`), ...urls, ...peers, '--initial-cluster', ...initial];
			const { command, args } = commandOf({ etcd, checkout: options.checkout ?? '.' }, [...own, ...flags, ...options.flags]);
			const server = new ServerProcess({ name: `m${i}`, command, args, env, isReady: (line) => READY_LINE.test(line) });
			return { server, client: new KvClient(`http://${endpoint}`), endpoint, peerUrl: peerUrl(i), peerPort, proxyPort: ports[2 * count + i] ?? 0 };
		});
		const link = options.layout?.link ?? (([a, b]) => linkBetween(this.scenario, [`m${a}`, `m${b}`], this.#slow?.server.name ?? null));
		this.#links = this.members.map((_, dialed) => this.members.map((_, dialing) => () => link([dialing, dialed])));
	}

	get pids(): readonly number[] {
		return this.members.flatMap(({ server }) => (server.isRunning ? [server.pid] : []));
	}

	/**
	 * Returns the member that reports itself as leader in the highest term. If the scenario has a slow follower, makes sure that it is not the leader.
	 */
	async leader(): Promise<BenchMember> {
		const leader = await eventually(() => this.#findLeader(), { what: `a leader of ${this.system}`, withinMs: ELECTION_WITHIN_MS });
		if (this.scenario.slowLink !== null && (this.#slow === null || this.#slow === leader)) {
			this.#slow = this.members.find((member) => member !== leader) ?? null;
		}
		return leader;
	}

	/** Waits for a leader other than `former`. It sends no request to `former`, which may not respond. */
	successor(former: BenchMember, withinMs = ELECTION_WITHIN_MS): Promise<BenchMember> {
		return eventually(() => this.#findLeader(former), { what: `a successor of ${former.server.name}`, withinMs });
	}

	/** Resets the connections between two members, and returns their number. */
	resetLink([a, b]: readonly [number, number]): number {
		const reset = (dialed: number, dialing: number): number => {
			const link = this.#links[dialed]?.[dialing];
			return link === undefined ? 0 : (this.#proxies[dialed]?.reset(link) ?? 0);
		};
		return reset(a, b) + reset(b, a);
	}

	async aFollower(): Promise<BenchMember> {
		const leader = await this.leader();
		const follower = this.members.find((member) => member !== leader && member.server.isRunning);
		if (follower === undefined) {
			throw new Error(`${this.system} ${this.scenario.name}: no follower is running`);
		}
		return follower;
	}

	/** Returns the member that clients connect to in this scenario. */
	async entry(): Promise<BenchMember> {
		return this.scenario.entry === 'leader' ? this.leader() : this.aFollower();
	}

	/** With `--tuning=auto`, waits until the election timeout has been stable for SETTLED_MS. */
	async settle(): Promise<void> {
		if (!this.#isAutoTuned) {
			return;
		}
		let last = Number.NaN;
		let since = performance.now();
		await eventually(
			async () => {
				const leader = await this.leader();
				const seconds = figure(await fetchMetrics(`http://${leader.endpoint}`), 'quorate_tuning_election_timeout_seconds');
				if (seconds !== last) {
					last = seconds;
					since = performance.now();
				}
				return performance.now() - since >= SETTLED_MS;
			},
			{ what: 'a stable election timeout', withinMs: SETTLE_WITHIN_MS, everyMs: 500 },
		);
	}

	/** Restarts a killed member, and waits until it has caught up with the leader's index at the time of the restart. */
	async restart(member: BenchMember): Promise<void> {
		await member.server.start();
		const { raftIndex } = await (await this.leader()).client.status(STATUS_DEADLINE_MS);
		const isCaughtUp = async (): Promise<boolean> => (await member.client.status(STATUS_DEADLINE_MS)).raftIndex >= raftIndex;
		await eventually(isCaughtUp, { what: `${member.server.name} to catch up`, withinMs: ELECTION_WITHIN_MS });
	}

	async stop(): Promise<void> {
		await killAll(this.members.map(({ server }) => server).filter((server) => server.isRunning));
		for (const { client } of this.members) {
			client.close();
		}
		for (const proxy of this.#proxies) {
			proxy.close();
		}
		rmSync(this.#directory, { recursive: true, force: true });
	}

	async #findLeader(except: BenchMember | null = null): Promise<BenchMember | null> {
		const running = this.members.filter((member) => member.server.isRunning && member !== except);
		const statuses = await Promise.all(running.map(async (member) => ({ member, status: await statusOf(member) })));
		const term = Math.max(0, ...statuses.map(({ status }) => status?.raftTerm ?? 0));
		return statuses.find(({ status }) => status?.leader === status?.memberId && status?.raftTerm === term)?.member ?? null;
	}

	async #openProxies(seed: number): Promise<void> {
		for (const [i, member] of this.members.entries()) {
			const random = seededRandom(seed + i);
			const { proxyPort, peerPort } = member;
			const linkTo = (dialingPort: number): Promise<(() => Link) | null> => this.#linkTo(member, dialingPort);
			this.#proxies.push(
				await LinkProxy.open({ host: HOST, port: proxyPort, targetPort: peerPort, random, held: this.held, onLoss: () => this.losses++, linkTo }),
			);
		}
	}

	async #linkTo(dialed: BenchMember, dialingPort: number): Promise<(() => Link) | null> {
		const pid = await ownerOf({ localPort: dialingPort, remotePort: dialed.proxyPort }, this.pids);
		const dialing = this.members.findIndex(({ server }) => server.isRunning && server.pid === pid);
		return this.#links[this.members.indexOf(dialed)]?.[dialing] ?? null;
	}
}

function hasProxies({ scenario, layout }: ClusterOptions): boolean {
	return needsProxies(scenario) || layout?.link !== undefined;
}

/** Returns the number of members in the initial cluster. */
function foundersOf({ scenario, layout }: ClusterOptions): number {
	return scenario.members - (layout?.hasJoiner === true ? 1 : 0);
}

/** `etcd` is the path of the etcd binary, or null to run quorate. */
function commandOf(
	{ etcd, checkout }: { readonly etcd: string | null; readonly checkout: string },
	flags: readonly string[],
): { readonly command: string; readonly args: readonly string[] } {
	if (etcd === null) {
		return { command: process.execPath, args: [resolve(checkout, LAUNCHER), ...flags] };
	}
	// The quota is raised only so that a long benchmark does not hit NOSPACE.
	return { command: etcd, args: [...flags, '--quota-backend-bytes', String(ETCD_QUOTA_BYTES)] };
}

async function statusOf({ client }: BenchMember): Promise<MemberStatus | null> {
	try {
		return await client.status(STATUS_DEADLINE_MS);
	} catch {
		return null;
	}
}
