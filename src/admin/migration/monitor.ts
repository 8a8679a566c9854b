/** The driver's periodic tasks while it follows the source: copying what a watch does not report, and reporting whether a cutover is possible. */
import type { Report } from '../../state/migration/record.ts';
import { syncAuth } from './access.ts';
import { compareHashes, syncCompaction } from './comparison.ts';
import { endDetour } from './detour.ts';
import { clearFences } from './fence.ts';
import type { Follower } from './follower.ts';
import { syncLeases } from './leases.ts';
import type { Session } from './session.ts';
import { Diverged } from './source.ts';
import { surveyMetrics, v2Obstacles } from './survey.ts';

interface Task {
	/** The shortest pause between two runs. */
	readonly milliseconds: number;
	/** The pause is also at least this multiple of the last run's cost, which limits the load on the source. */
	readonly factor: number;
	/** The longest pause. Without it, one run that waited for an unresponsive member would leave the result stale for minutes. */
	readonly millisecondsMax?: number;
	/** If the result is a number, it is the cost in milliseconds. Otherwise the cost is the duration. */
	readonly run: () => Promise<unknown>;
	dueAt: number;
}

const TICK_MILLISECONDS = 100;

export class Monitor {
	readonly #session: Session;
	readonly #follower: Follower;
	readonly #tasks: readonly Task[];

	constructor(session: Session, follower: Follower) {
		this.#session = session;
		this.#follower = follower;
		this.#tasks = [
			{ milliseconds: 500, factor: 10, run: () => syncCompaction(session), dueAt: 0 },
			{ milliseconds: 1_000, factor: 10, run: () => syncAuth(session, false), dueAt: 0 },
			{ milliseconds: 1_000, factor: 10, run: () => syncLeases(session, false), dueAt: 0 },
			{ milliseconds: 2_000, factor: 50, millisecondsMax: 15_000, run: () => this.survey(), dueAt: 0 },
			{ milliseconds: 10_000, factor: 300, run: async () => (await this.compare()) ?? 0, dueAt: 0 },
		];
	}

	/** Returns when the phase is no longer `following`. */
	async run(): Promise<void> {
		const { local, signal, migration } = this.#session;
		const isOver = (): boolean => migration().phase !== 'following';
		while (!isOver()) {
			signal.throwIfAborted();
			const began = performance.now();
			const task = this.#tasks.find(({ dueAt }) => dueAt <= began);
			if (task === undefined) {
				await local.until(isOver, TICK_MILLISECONDS, signal);
			} else {
				const result = await task.run();
				const cost = typeof result === 'number' ? result : performance.now() - began;
				task.dueAt = performance.now() + Math.min(Math.max(task.milliseconds, task.factor * cost), task.millisecondsMax ?? Number.POSITIVE_INFINITY);
			}
		}
	}

	/** Also removes a fence that reached the source only after its attempt was rolled back. */
	async survey(): Promise<void> {
		const { source, migration, obstacles } = this.#session;
		const { discardsV2 } = migration();
		const { endpoints } = migration().source;
		const [{ others, hasUnknownFence }, v2, metrics] = await Promise.all([
			clearFences(this.#session),
			discardsV2 ? [] : v2Obstacles(source, endpoints),
			surveyMetrics(source, endpoints),
		]);
		if (hasUnknownFence) {
			throw new Diverged('another copy of this cluster has fenced etcd: was this cluster restored from a state before its cutover?');
		}
		await this.#report({ obstacles: [...others, ...v2, ...metrics.obstacles, ...obstacles()], sourceWatchers: metrics.sourceWatchers });
	}

	/** Returns the cost for the source, or null if no comparison was possible. */
	async compare(): Promise<number | null> {
		const { migration, logger } = this.#session;
		const found = await compareHashes(this.#session, this.#follower);
		await endDetour(this.#session);
		if (found === null) {
			return null;
		}
		const { difference, revision } = found;
		if (difference !== '') {
			logger.log('error', 'migration: the hashes differ', { difference });
		}
		await this.#report(
			difference === ''
				? { difference, equalRevision: revision, equalSince: migration().report.equalSince || Date.now() }
				: { difference, equalSince: 0 },
		);
		return found.sourceMilliseconds;
	}

	async #report(change: Partial<Report>): Promise<void> {
		const before = this.#session.migration();
		const report = { ...before.report, ...change };
		if (before.problem !== '' || JSON.stringify(report) !== JSON.stringify(before.report)) {
			await this.#session.step({ kind: 'report', report });
		}
	}
}
