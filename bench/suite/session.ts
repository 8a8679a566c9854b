/** A cluster of one system together with its load generator. It runs loads, and measures their cost on the servers. */
import { setTimeout as pause } from 'node:timers/promises';
import { TestPki } from '../../test/support/test-pki.ts';
import { writtenBytes } from '../load/disk-writes.ts';
import { usageOf } from '../load/processes.ts';
import { type StartedSystem, startEtcd, startQuorate, type TlsFiles } from '../load/systems.ts';
import { type Command, Driver, type Mark } from './driver.ts';
import { parseLoad } from './loads.ts';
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

export interface SessionOptions {
	/** `etcd` or PLACEMENT[@CHECKOUT], followed by server flags, separated by spaces. */
	readonly system: string;
	readonly members: number;
	readonly hasTls: boolean;
	readonly connections: number;
	readonly dataRoot: string;
	readonly seed: number;
}

/** In seconds. */
export interface Timing {
	readonly warmup: number;
	readonly seconds: number;
	readonly timeout?: number;
}

export async function openSession(options: SessionOptions): Promise<Session> {
	const tls = options.hasTls ? await certificates() : null;
	const driver = new Driver(options.seed, tls);
	let servers: StartedSystem | null = null;
	try {
		const [program = '', ...flags] = options.system.split(' ').filter((arg) => arg !== '');
		const [placement = '', checkout = '.'] = program.split('@');
		servers = await (program === 'etcd'
			? startEtcd({ ...options, tls, flags })
			: startQuorate({ ...options, tls, checkout, flags: ['--placement', placement, ...flags] }));
		const session = new Session(options, servers, driver);
		await session.connect(servers.endpoints);
		return session;
	} catch (error) {
		driver.close();
		await servers?.stop();
		throw error;
	}
}

export async function withSession(options: SessionOptions, use: (session: Session) => Promise<void>): Promise<void> {
	const session = await openSession(options);
	await use(session).finally(() => session.close());
}

let issued: Promise<TlsFiles> | null = null;

export function certificates(): Promise<TlsFiles> {
	issued ??= TestPki.make().then(async (pki) => ({ ca: pki.ca, ...(await pki.issue('bench')) }));
	return issued;
}

export class Session {
	readonly options: SessionOptions;
	readonly servers: StartedSystem;
	readonly driver: Driver;
	readonly #filled = new Set<Command>();
	/** The members' process IDs, with the leader first. */
	#pids: readonly number[] = [];

	constructor(options: SessionOptions, servers: StartedSystem, driver: Driver) {
		this.options = options;
		this.servers = servers;
		this.driver = driver;
	}

	/** Connects the load generator. Returns the leader's endpoint, if it is among `endpoints`. */
	async connect(endpoints: readonly string[], connections = this.options.connections): Promise<string> {
		const { leader } = await this.driver.run({ mode: 'connect', endpoints, connections });
		const at = this.servers.endpoints.indexOf(leader);
		const { pids } = this.servers;
		this.#pids = [...pids.filter((_, i) => i === at), ...pids.filter((_, i) => i !== at)];
		return leader;
	}

	async restart(): Promise<void> {
		await this.servers.restart();
		await this.connect(this.servers.endpoints);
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
		await this.servers.stop();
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
		const threads: Record<Mark, Threads> = { begin: new Map(), end: new Map() };
		const writtenBefore = writtenBytes(this.options.dataRoot) ?? Number.NaN;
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
			writtenBytes: (writtenBytes(this.options.dataRoot) ?? Number.NaN) - writtenBefore,
		});
	}
}
