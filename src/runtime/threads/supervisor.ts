/** Starts the actors of a member in order, monitors them, and stops them in order. It never restarts an actor: if one fails, the process exits. */

import { randomBytes } from 'node:crypto';
import { must } from '../../base/assert.ts';
import { EXIT_CODES, type FatalReason } from '../../base/exit-codes.ts';
import { POD_LEAVE_MILLISECONDS_MAX } from '../../base/limits.ts';
import type { Metric } from '../../base/metric.ts';
import type { MetricsScope } from '../../base/shown-metrics.ts';
import type { Config } from '../../config/config.ts';
import { featuresOf } from '../../config/feature-gates.ts';
import { type Address, addressKey } from '../../config/settings/roles.ts';
import type { Done, Facts, Failure, LifecycleStep } from '../../protocol/control-messages.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import type { OffloadJob } from '../../protocol/offload-jobs.ts';
import { type Role, TARGETS } from '../../protocol/routes.ts';
import { heldDirectories } from '../../storage/fs/held-directories.ts';
import { killProcess } from '../kill-process.ts';
import { MetricsPage } from '../metrics-page.ts';
import { withTimeout } from '../with-timeout.ts';
import { openChannel } from './channel.ts';
import type { Self, ThreadTask } from './control.ts';
import { doorbellMemory } from './doorbell.ts';
import { OffloadPool } from './offload.ts';
import { ThreadHandle } from './thread-handle.ts';
import type { ThreadPool } from './thread-pool.ts';

type ThreadPorts = ThreadTask['ports'];

export interface SupervisorOptions {
	readonly config: Config;
	readonly self: Self;
	/** The actors of each thread (config/placement.ts). */
	readonly threads: readonly (readonly Address[])[];
	readonly logger: Logger;
	/** The main thread's own metrics. */
	readonly metrics?: () => readonly Metric[];
	/** The pool of each thread (actor-pools.ts). */
	readonly pools: readonly Promise<ThreadPool>[];
	/** Called once, when all API workers are serving. */
	readonly ready?: () => void;
	/** Exits the process. Called at most once. */
	readonly exit: (code: number) => void;
	/** True if `exit` also ends busy threads. By default, it is assumed to wait for them. */
	readonly exitEndsThreads?: boolean;
}

/** Storage opens first, because the other actors depend on its state. The API workers, which accept clients, open last. */
const OPEN_ORDER: readonly Role[] = ['log', 'store', 'watch', 'peer', 'raft', 'api'];
/** Worker 0 goes first: it checks the store before the other API workers open, and the client ports before they listen. */
const WORKER_ORDER: readonly ((workerId: number) => boolean)[] = [(workerId) => workerId === 0, (workerId) => workerId > 0];
const CLOSE_ORDER: readonly Role[] = ['raft', 'peer', 'log', 'store', 'watch', 'api'];
/** Shutdown timeouts for transferring leadership and for draining requests. With a fast disk, the whole shutdown takes at most 5 s. */
const LEADER_TRANSFER_MILLISECONDS = 1_500;
const DRAIN_MILLISECONDS = 1_500;
/** A thread cannot exit during a DNS lookup, which may take minutes. Its actors are closed by then, so the process can exit without it. */
const THREAD_EXIT_MILLISECONDS = 500;
/** A shutdown step that takes longer than this is considered hung. The store's final checkpoint can take seconds on a busy disk. */
const STEP_MILLISECONDS_MAX = 8_000;
/** If a thread is stuck in the kernel and cannot be terminated, the process is killed after this long. */
const KILL_AFTER_MILLISECONDS = 1_000;
const KEY_BYTES = 32;

export class Supervisor {
	readonly #options: SupervisorOptions;
	readonly #handles: { readonly handle: ThreadHandle; readonly actors: readonly Address[] }[] = [];
	readonly #servingWorkers = new Set<number>();
	readonly #offload = new OffloadPool();
	readonly #metrics: MetricsPage;
	/** Scrapes in progress. Concurrent scrapes share one result. */
	readonly #pages = new Map<MetricsScope, Promise<string>>();
	#watchdog: NodeJS.Timeout | undefined;
	#failed = false;
	#stopping = false;

	constructor(options: SupervisorOptions) {
		this.#options = options;
		const { config, self } = options;
		this.#metrics = new MetricsPage({ memberId: self.memberId, quotaBytes: config.quotaBackendBytes, features: featuresOf(config) });
	}

	/** Resolves when all actors are open. A failure exits the process. */
	async start(): Promise<void> {
		const { config, self, threads, pools } = this.#options;
		const ports = wirePorts(threads);
		for (const [i, actors] of threads.entries()) {
			const events = {
				failed: ({ reason }: Failure) => this.endNow(EXIT_CODES[reason]),
				died: ({ reason, message }: Failure) => this.#end(reason, `${message} (${actors.map(addressKey).join(' ')})`),
				serving: (workerId: number) => this.#onServing(workerId),
				offload: (job: OffloadJob) => this.#offload.run(job),
				scrape: (scope: MetricsScope) => this.#scrape(scope),
			};
			const task = { config, self, directories: heldDirectories(), actors, ports: ports[i] ?? [] };
			this.#handles.push({ handle: new ThreadHandle(task, must(pools[i], 'a pool for each thread'), events), actors });
		}
		let facts: Facts = { isLogEmpty: false, generation: 0, applied: 0, passwordKey: randomBytes(KEY_BYTES).toString('hex') };
		for (const role of OPEN_ORDER) {
			for (const isDue of WORKER_ORDER) {
				for (const done of await this.#each(role, { kind: 'open', facts }, isDue)) {
					facts = { ...facts, ...done.facts };
				}
			}
		}
		// No worker listens before all have opened. Otherwise the member could serve requests, and then exit because another worker fails to open.
		for (const isDue of WORKER_ORDER) {
			await this.#each('api', { kind: 'accept' }, isDue);
		}
	}

	/** Graceful shutdown: closes the listeners, transfers leadership, drains pending requests, then fsyncs and closes everything. */
	async stop(): Promise<void> {
		if (this.#stopping) {
			return;
		}
		this.#stopping = true;
		this.#restartWatchdog();
		await this.#each('api', { kind: 'stop_accepting' });
		if (this.#options.config.statefulset !== '') {
			this.#restartWatchdog(POD_LEAVE_MILLISECONDS_MAX + STEP_MILLISECONDS_MAX);
			await this.#each('api', { kind: 'leave' });
			this.#restartWatchdog();
		}
		// A draining API worker rejects requests, and clients do not retry a rejected write. The requests that are on their way must be served first.
		const steps = [this.#each('raft', { kind: 'drain' }), this.#each('api', { kind: 'finish_calls' })];
		await withTimeout(LEADER_TRANSFER_MILLISECONDS, Promise.all(steps));
		// Any requests that are still pending at the timeout are abandoned, so their clients do not learn the outcome.
		await withTimeout(DRAIN_MILLISECONDS, this.#each('api', { kind: 'drain' }));
		for (const role of CLOSE_ORDER) {
			this.#restartWatchdog();
			await this.#each(role, { kind: 'close' });
		}
		await withTimeout(THREAD_EXIT_MILLISECONDS, Promise.all(this.#handles.map(({ handle }) => handle.end())));
		await this.#offload.close();
		clearTimeout(this.#watchdog);
		if (this.#failed) {
			// The process is already exiting with an error code, so never report a clean stop.
			await new Promise(() => {});
		}
	}

	/** Logs the load of each thread. */
	async logLoad(): Promise<void> {
		for (const { handle, actors } of this.#handles) {
			const { load } = await handle.request({ kind: 'measure' });
			if (load !== null) {
				this.#options.logger.log('debug', 'actor load', { actors: actors.map(addressKey), ...load });
			}
		}
	}

	/** Ends the process unless the next shutdown step begins in time. */
	#restartWatchdog(milliseconds = STEP_MILLISECONDS_MAX): void {
		clearTimeout(this.#watchdog);
		this.#watchdog = setTimeout(() => this.#end('stop_timed_out', 'the actors did not stop in time'), milliseconds);
	}

	#scrape(scope: MetricsScope): Promise<string> {
		return this.#pages.getOrInsertComputed(scope, () => this.#writePage(scope).finally(() => this.#pages.delete(scope)));
	}

	async #writePage(scope: MetricsScope): Promise<string> {
		const results = await Promise.all(this.#handles.map(({ handle }) => handle.metrics(scope)));
		const threads = [...results, JSON.stringify(this.#options.metrics?.() ?? [])];
		return scope === 'all' ? this.#metrics.write(threads) : this.#metrics.writeForDashboard(threads);
	}

	#each(role: Role, step: LifecycleStep, isDue = (_workerId: number): boolean => true): Promise<Done[]> {
		const results: Promise<Done>[] = [];
		for (const { handle, actors } of this.#handles) {
			for (const address of actors) {
				if (address.role === role && isDue(address.workerId)) {
					results.push(handle.request({ ...step, address }));
				}
			}
		}
		return Promise.all(results);
	}

	#onServing(workerId: number): void {
		this.#servingWorkers.add(workerId);
		if (this.#servingWorkers.size === this.#options.config.apiWorkers) {
			this.#options.ready?.();
		}
	}

	/** Logs the failure in the same format as a thread's fatal line (actor-thread.ts), and exits. */
	#end(reason: FatalReason, message: string): void {
		if (!this.#failed) {
			this.#options.logger.log('fatal', message, { reason, exitCode: EXIT_CODES[reason] });
			this.endNow(EXIT_CODES[reason]);
		}
	}

	/**
	 * Exits immediately without draining: after a failure, after a repeated signal, or if the launcher (the parent process) has exited.
	 * The first failure determines the exit code, and later ones are ignored. All threads must stop together, or the member could
	 * remain leader without a working store. If possible, this exits without terminating threads, since the store may be inside a transaction. If
	 * `exit` would wait for the threads, they are terminated first.
	 */
	endNow(exitCode: number): void {
		if (this.#failed) {
			return;
		}
		this.#failed = true;
		if (this.#options.exitEndsThreads === true) {
			this.#options.exit(exitCode);
			return;
		}
		const killer = setTimeout(killProcess, KILL_AFTER_MILLISECONDS);
		void Promise.all([this.#offload.terminate(), ...this.#handles.map(({ handle }) => handle.terminate())]).then(() => {
			clearTimeout(killer);
			this.#options.exit(exitCode);
		});
	}
}

/** Creates a channel for each pair of actors that run on different threads and exchange messages (protocol/routes.ts). */
export function wirePorts(threads: readonly (readonly Address[])[]): ThreadPorts[] {
	const ports: ThreadPorts[number][][] = threads.map(() => []);
	const actors = threads.flatMap((group, thread) => {
		const doorbell = doorbellMemory();
		return group.map((address) => ({ address, thread, doorbell }));
	});
	for (const [i, a] of actors.entries()) {
		for (const b of actors.slice(i + 1)) {
			if (a.thread !== b.thread && hasRoute(a.address, b.address)) {
				const [ofA, ofB] = openChannel([a.doorbell, b.doorbell]);
				ports[a.thread]?.push({ local: a.address, remote: b.address, ...ofA });
				ports[b.thread]?.push({ local: b.address, remote: a.address, ...ofB });
			}
		}
	}
	return ports;
}

function hasRoute(a: Address, b: Address): boolean {
	const fromA: readonly string[] = TARGETS[a.role];
	const fromB: readonly string[] = TARGETS[b.role];
	return addressKey(a) !== addressKey(b) && (fromA.includes(b.role) || fromB.includes(a.role));
}
