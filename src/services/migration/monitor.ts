/** The driver's periodic tasks while it follows the source: copying what a watch does not report, and reporting whether a cutover is possible. */
import { readAuthState } from '../../state/auth/auth-tree.ts';
import type { Report } from '../../state/migration/record.ts';
import { syncAuth } from './access.ts';
import { compareHashes, syncCompaction } from './comparison.ts';
import { endDetour } from './detour.ts';
import { clearFences } from './fence.ts';
import type { Follower } from './follower.ts';
import { syncLeases } from './leases.ts';
import { type PollSchedule, pauseOf } from './poll-schedule.ts';
import type { Session } from './session.ts';
import { Diverged } from './source.ts';
import { surveySource } from './survey.ts';

interface Task extends PollSchedule {
	/** If the result is a number, it is the cost in milliseconds. Otherwise the cost is the duration. */
	readonly run: () => Promise<unknown>;
	last?: { readonly endedAt: number; readonly cost: number };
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
			{ milliseconds: 500, factor: 10, run: () => syncCompaction(session) },
			{ milliseconds: 1_000, factor: 10, run: () => syncAuth(session, false) },
			{ milliseconds: 1_000, factor: 10, run: () => syncLeases(session, false) },
			{ milliseconds: 2_000, factor: 50, millisecondsMax: 15_000, run: () => this.survey() },
			{ milliseconds: 10_000, factor: 300, run: async () => (await this.compare()) ?? 0 },
		];
	}

	/** Returns when the phase is no longer `following`. */
	async run(): Promise<void> {
		const { local, signal, migration } = this.#session;
		const isOver = (): boolean => migration().phase !== 'following';
		while (!isOver()) {
			signal.throwIfAborted();
			const began = performance.now();
			const task = this.#tasks.find((each) => this.#dueAt(each) <= began);
			if (task === undefined) {
				await local.until(isOver, TICK_MILLISECONDS, signal);
			} else {
				const result = await task.run();
				const endedAt = performance.now();
				task.last = { endedAt, cost: typeof result === 'number' ? result : endedAt - began };
			}
		}
	}

	/** Also removes a fence that reached the source only after its attempt was rolled back. */
	async survey(): Promise<void> {
		const [{ others, hasUnknownFence }, found] = await Promise.all([clearFences(this.#session), surveyMembers(this.#session)]);
		if (hasUnknownFence) {
			throw new Diverged('another copy of this cluster has fenced etcd: was this cluster restored from a state before its cutover?');
		}
		await this.#report({ ...found, obstacles: [...others, ...found.obstacles, ...this.#session.obstacles()] });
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

	#dueAt(task: Task): number {
		return task.last === undefined ? 0 : task.last.endedAt + pauseOf(task, task.last.cost, this.#follower.readLatency);
	}

	async #report(change: Partial<Report>): Promise<void> {
		const before = this.#session.migration();
		const report = { ...before.report, ...change };
		if (before.problem !== '' || JSON.stringify(report) !== JSON.stringify(before.report)) {
			await this.#session.step({ kind: 'report', report });
		}
	}
}

async function surveyMembers({ source, others, local, migration }: Session): ReturnType<typeof surveySource> {
	const { discardsV2 } = migration();
	const { endpoints, allowsAuthBypass = false } = migration().source;
	const inspect = async (endpoint: string) => {
		const member = endpoint === source.endpoint ? source : await others.reach(endpoint);
		return member === null ? [] : member.status().catch(() => []);
	};
	const [voters, responders] = await Promise.all([source.voters(), Promise.all(endpoints.map(inspect))]);
	const isAuthEnabled = local.read(readAuthState).enabled;
	return surveySource(source, { responders: responders.flat(), voters, discardsV2, isAuthEnabled, allowsAuthBypass });
}
