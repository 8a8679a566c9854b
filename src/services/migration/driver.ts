/**
 * The driver moves a migration through its phases (state/migration/transitions.ts). It runs on API worker 0 of the leader, and stores its progress
 * in the replicated state. After any error, it starts a new session, which connects to the next member of the source (etcd) and continues from that
 * state.
 */
import { randomUUID } from 'node:crypto';
import { must } from '../../base/assert.ts';
import { reasonOf } from '../../base/reason.ts';
import { type Migration, needsSource } from '../../state/migration/record.ts';
import { cutOver } from './cutover.ts';
import { clearFences } from './fence.ts';
import { Follower, NeedsSnapshot } from './follower.ts';
import { Lag } from './lag.ts';
import { loadSnapshot } from './loader.ts';
import { Monitor } from './monitor.ts';
import { OtherMembers } from './other-members.ts';
import { Retirement } from './retirement.ts';
import type { MemberPorts, Session } from './session.ts';
import { CALL_MILLISECONDS, Diverged, type SourceClient, WrongCluster } from './source.ts';

export interface DriverPorts extends MemberPorts {
	/** Returns a new client for one member of the source. Throws if this member does not have the credentials. */
	readonly connect: (endpoint: string) => SourceClient;
}

const RETRY_MILLISECONDS = 1_000;
const URGENT_RETRY_MILLISECONDS = 10;

export class Driver {
	readonly #ports: DriverPorts;
	readonly #retirement: Retirement;
	readonly #lag = new Lag();
	#isFollowing = false;
	#failures = 0;
	/** The number of consecutive sessions whose endpoint belonged to another cluster. */
	#wrongClusters = 0;
	/** The error that ended the last session, and the migration at that time. */
	#last: { readonly error: unknown; readonly migration: Migration | null } | null = null;

	constructor(ports: DriverPorts) {
		this.#ports = ports;
		this.#retirement = new Retirement(ports.local);
	}

	/** In revisions. Null while the driver does not follow the source. */
	get lag(): number | null {
		return this.#isFollowing ? this.#lag.revisions : null;
	}

	/** Runs until the migration ends or the signal aborts. Never rejects. */
	async run(signal: AbortSignal): Promise<void> {
		const { local, logger } = this.#ports;
		void this.#retirement.guard.keepAlive(signal);
		let immediate = 0;
		while (!signal.aborted && needsSource(local.migration)) {
			const began = performance.now();
			try {
				await this.#session(local.migration, signal);
				this.#last = null;
			} catch (error) {
				if (!signal.aborted && needsSource(local.migration) && reasonOf(error) !== local.migration.problem) {
					logger.log('warn', 'migration: interrupted; will retry', { phase: local.migration.phase, error: reasonOf(error) });
				}
				this.#last = { error, migration: local.migration };
				this.#failures += 1;
				this.#wrongClusters = error instanceof WrongCluster ? this.#wrongClusters + 1 : 0;
				// Each member of the source is tried at once before the driver backs off.
				immediate = performance.now() - began > 10 * RETRY_MILLISECONDS ? 0 : immediate + 1;
				const { phase, source } = must(local.migration, 'the migration');
				const isUrgent = immediate <= source.endpoints.length || phase === 'fencing' || phase === 'sealing';
				// Always wait for a timer: a proposal can fail synchronously, and the loop would then starve the event loop.
				await local.until(() => local.migration?.phase !== phase, isUrgent ? URGENT_RETRY_MILLISECONDS : RETRY_MILLISECONDS, signal);
			}
		}
	}

	async #session({ source: { endpoints } }: Migration, outer: AbortSignal): Promise<void> {
		const { local, connect } = this.#ports;
		const by = randomUUID();
		await local.step({ kind: 'claim', driver: by, problem: this.#last === null ? '' : reasonOf(this.#last.error) });
		const migration = (): Migration => must(local.migration, 'the migration');
		const step: Session['step'] = (each, payload) => local.step({ ...each, by }, payload);
		await this.#recover(migration(), step);
		if (!needsSource(migration())) {
			return;
		}
		const source = connect(endpoints[this.#failures % endpoints.length] ?? '');
		const others = new OtherMembers(source);
		const close = (): void => {
			source.close();
			others.close();
		};
		const ended = new AbortController();
		const signal = AbortSignal.any([outer, ended.signal]);
		signal.addEventListener('abort', close);
		try {
			outer.throwIfAborted();
			await this.#work({ ...this.#ports, obstacles: () => this.#obstacles(), source, others, signal, migration, step });
		} finally {
			this.#isFollowing = false;
			ended.abort();
			close();
		}
	}

	#obstacles(): readonly string[] {
		return [...this.#ports.obstacles(), ...this.#lag.obstacles({ store: this.#ports.local.revision, now: performance.now() })];
	}

	/** Takes the steps that need no connection to the source, so that held writes continue even if the source is unreachable. */
	async #recover(migration: Migration, step: Session['step']): Promise<void> {
		const { phase, attempt, source } = migration;
		const { error = null, migration: then = null } = this.#last ?? {};
		const hasDiverged = error instanceof Diverged || (error instanceof WrongCluster && this.#wrongClusters >= source.endpoints.length);
		if (phase === 'fencing' || (phase === 'checking' && then?.phase === 'checking' && then.attempt === attempt)) {
			await step({ kind: 'refuse', reason: error === null ? 'the leader or the credentials changed during the cutover' : reasonOf(error) });
		} else if (phase === 'sealing' && (error !== null || this.#failures > 0)) {
			await step({ kind: 'switch' });
		} else if (phase === 'switched' && this.#retirement.isStopped(migration)) {
			await this.#retirement.guard.renewAll();
			await step({ kind: 'finish' });
		} else if (hasDiverged && (phase === 'loading' || phase === 'following')) {
			await step({ kind: 'fail', reason: reasonOf(error) });
		}
	}

	async #work(session: Session): Promise<void> {
		const { step, migration } = session;
		const { phase } = migration();
		if (phase === 'unfencing') {
			await clearFences(session);
			if (migration().isAborting) {
				// No driver runs after an abort, so wait for a fence that may still be in flight.
				await session.local.until(() => false, CALL_MILLISECONDS, session.signal);
				await clearFences(session);
			}
			await step({ kind: 'unfenced' });
		} else if (phase === 'loading' || (phase === 'following' && this.#last?.error instanceof NeedsSnapshot)) {
			await loadSnapshot(session);
		} else if (phase === 'following' || phase === 'checking') {
			await this.#follow(session);
		}
		if (migration().phase === 'sealing' || migration().phase === 'switched') {
			await this.#retirement.run(session);
		}
	}

	/** Returns once a cutover is committed. */
	async #follow(session: Session): Promise<void> {
		const watching = new AbortController();
		const follower = new Follower({ ...session, signal: AbortSignal.any([session.signal, watching.signal]) }, this.#lag);
		const monitor = new Monitor(session, follower);
		const supervise = async (): Promise<void> => {
			while (session.migration().phase !== 'sealing') {
				await monitor.run();
				await cutOver(session, monitor);
			}
		};
		this.#isFollowing = true;
		await Promise.race([follower.run(), supervise()]).finally(() => watching.abort());
		this.#isFollowing = false;
	}
}
