/** A cluster of one system together with its load generator. It runs loads, and measures their cost on the servers. */
import { EventEmitter, once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import { buildDriver, type Command, Driver, type DriverResult, type Mark, type TlsFiles } from '../../test/support/loads/driver.ts';
import { PacketNetwork } from '../../test/support/network/packet-network.ts';
import { type TestCertificate, TestPki } from '../../test/support/network/test-pki.ts';
import { usageOf } from '../../test/support/processes/usage.ts';
import { BenchCluster, type ClusterOptions } from './cluster.ts';
import { writtenBytes } from './disk-writes.ts';
import { parseLoad } from './loads.ts';
import { type BenchMember, WAIT_SECONDS_MAX } from './member.ts';
import { type Sample, toSample } from './sample.ts';
import { perRequest, readThreads, type Threads } from './threads.ts';

/** One connection for each API server of a highly available Kubernetes cluster. */
export const CONNECTIONS = 3;
/** Enough to give every API worker some connections. */
export const MANY_CONNECTIONS = 64;

const SETTLE_POLL_MS = 100;
const SETTLE_POLLS_MAX = 8;
/** The servers count as idle below this fraction of one core. */
const IDLE_SHARE = 0.15;

export interface SessionOptions extends ClusterOptions {
	/** The system's name in the results. Default: `system`. */
	readonly name?: string;
	/** The host:port of running servers, to use instead of a new cluster. */
	readonly endpoints?: readonly string[];
	readonly hasTls?: boolean;
	/** Default: CONNECTIONS. */
	readonly connections?: number;
}

/** A load, and the duration of the work that ran beside it. */
export interface Overlap {
	readonly sample: Sample;
	readonly seconds: number;
}

/** In seconds. */
export interface Timing {
	readonly warmup: number;
	readonly seconds: number;
	readonly timeout?: number;
}

export async function openSession(options: SessionOptions): Promise<Session> {
	// A failed build must not leave a cluster running.
	buildDriver();
	const session = options.endpoints === undefined ? await startSession(options) : new Session(await withTls(options, null), new BenchCluster([]));
	try {
		await session.connect();
		return session;
	} catch (error) {
		await session.close();
		throw error;
	}
}

async function startSession(options: SessionOptions): Promise<Session> {
	const network = options.hasPackets ? await PacketNetwork.open(options.members ?? 1, options.seed) : null;
	try {
		const secured = await withTls(options, network);
		return new Session(secured, await BenchCluster.start(secured, network));
	} catch (error) {
		network?.close();
		throw error;
	}
}

async function withTls(options: SessionOptions, network: PacketNetwork | null): Promise<SessionOptions> {
	if (!options.hasTls) {
		return { ...options, tlsFiles: null };
	}
	return { ...options, tlsFiles: await (network === null ? certificates() : issue({ hosts: network.hosts.map(({ address }) => address) })) };
}

export async function withSession<T>(options: SessionOptions, use: (session: Session) => Promise<T>): Promise<T> {
	const session = await openSession(options);
	return use(session).finally(() => session.close());
}

/** The sessions are open at the same time, so that their runs can alternate. */
export async function withSessions(all: readonly SessionOptions[], use: (sessions: readonly Session[]) => Promise<void>): Promise<void> {
	const sessions: Session[] = [];
	try {
		for (const options of all) {
			sessions.push(await openSession(options));
		}
		await use(sessions);
	} finally {
		await Promise.all(sessions.map((session) => session.close()));
	}
}

export async function secondsOf(work: () => Promise<unknown>): Promise<number> {
	const began = performance.now();
	await work();
	return (performance.now() - began) / 1_000;
}

/** Throws if a request failed, for figures that would then be meaningless. */
export function withoutErrors<Result extends Pick<Sample, 'errors'>>(result: Result): Result {
	if (Object.keys(result.errors).length > 0) {
		throw new Error(`requests failed: ${JSON.stringify(result.errors)}`);
	}
	return result;
}

let issued: Promise<TlsFiles> | null = null;

export function certificates(): Promise<TlsFiles> {
	issued ??= issue({});
	return issued;
}

async function issue(wanted: TestCertificate): Promise<TlsFiles> {
	const pki = await TestPki.make();
	return { ca: pki.ca, ...(await pki.issue('bench', wanted)) };
}

export class Session {
	readonly options: SessionOptions;
	readonly name: string;
	readonly cluster: BenchCluster;
	readonly endpoints: readonly string[];
	readonly driver: Driver;
	/** The user of later connections, if access control is enabled. */
	user = '';
	readonly #filled = new Set<Command>();
	/** The members' process IDs, with the leader first. */
	#pids: readonly number[] = [];

	constructor(options: SessionOptions, cluster: BenchCluster) {
		this.options = options;
		this.name = options.name ?? options.system;
		this.cluster = cluster;
		this.endpoints = options.endpoints ?? cluster.endpoints;
		this.driver = new Driver(options.seed ?? 1, options.tlsFiles ?? null);
	}

	/** The member of a cluster of one. */
	get member(): BenchMember {
		return this.cluster.member(0);
	}

	/** Connects the load generator. Returns the leader's endpoint, if it is among `endpoints`. */
	async connect(endpoints = this.endpoints, connections = this.options.connections ?? CONNECTIONS): Promise<string> {
		const { leader } = await this.driver.run({ mode: 'connect', endpoints, connections, user: this.user });
		const first = this.cluster.members.find(({ endpoint }) => endpoint === leader)?.pids ?? [];
		this.#pids = [...new Set([...first, ...this.cluster.pids])];
		return leader;
	}

	async restart(): Promise<void> {
		await this.cluster.restartAll();
		await this.connect();
	}

	/** Waits for background work to finish, which would otherwise take CPU time from the next system. */
	async settle(pollsMax = SETTLE_POLLS_MAX): Promise<void> {
		for (let poll = 0; poll < pollsMax; poll++) {
			const before = readThreads(this.#pids);
			await pause(SETTLE_POLL_MS);
			const used = perRequest(before, readThreads(this.#pids), 1).reduce((sum, thread) => sum + thread.cpuMicroseconds, 0);
			if (used < IDLE_SHARE * SETTLE_POLL_MS * 1_000) {
				return;
			}
		}
	}

	async close(): Promise<void> {
		this.driver.close();
		await this.cluster.destroy();
	}

	async fill(load: string): Promise<void> {
		const { fill } = parseLoad(load);
		if (fill !== null && !this.#filled.has(fill)) {
			this.#filled.add(fill);
			await this.driver.run(fill);
		}
	}

	async measure(load: string, timing: Timing, onBegin: () => void = () => {}): Promise<Sample> {
		await this.fill(load);
		const { command, warmUp } = parseLoad(load);
		if (warmUp !== null) {
			await this.driver.run({ ...command, ...warmUp, seconds: timing.warmup });
		}
		return this.observe(load, { ...command, ...timing, ...(warmUp && { warmup: 0 }) }, onBegin);
	}

	/** Runs a command whose data exists already. `load` only labels the sample. */
	async observe(load: string, command: Command, onBegin: () => void = () => {}): Promise<Sample> {
		// Counting the bytes syncs the disk, which would block the proxies.
		const readWritten = (): number => (this.cluster.hasProxies ? null : writtenBytes(this.options.dataRoot)) ?? Number.NaN;
		const writtenBefore = readWritten();
		const threads: Record<Mark, Threads> = { begin: new Map(), end: new Map() };
		const result = await this.driver.run(command, (mark) => {
			threads[mark] = readThreads(this.#pids);
			if (mark === 'begin') {
				onBegin();
			}
		});
		return toSample({
			load,
			result,
			threads: perRequest(threads.begin, threads.end, Math.max(1, result.requests)),
			anonymousMiB: Math.max(...this.#pids.map((pid) => usageOf([pid]).anonymousMiB)),
			writtenBytes: readWritten() - writtenBefore,
		});
	}

	/** Starts `work` after the command's warm-up, and measures the command for as long as `work` takes. */
	async observeDuring(load: string, command: Command, work: () => Promise<unknown>): Promise<Overlap> {
		const marks = new EventEmitter();
		const timed = once(marks, 'begin').then(() => secondsOf(() => work().finally(() => this.driver.stopLoad())));
		const [sample, seconds] = await Promise.all([this.observe(load, { ...command, seconds: WAIT_SECONDS_MAX }, () => marks.emit('begin')), timed]);
		return { sample, seconds };
	}

	/** Like `observeDuring`, but returns only the load generator's result, and does not sync the disk. */
	async runDuring(command: Command, work: () => Promise<unknown>): Promise<DriverResult> {
		const marks = new EventEmitter();
		const loaded = this.driver.run({ ...command, seconds: WAIT_SECONDS_MAX }, (mark) => marks.emit(mark));
		await Promise.race([once(marks, 'begin'), loaded]);
		// The generator must have finished even if the work fails, or the next command would get this one's result.
		await work().finally(() => {
			this.driver.stopLoad();
			return loaded;
		});
		return loaded;
	}
}
