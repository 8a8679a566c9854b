/** The member processes of one cluster, in a test or a benchmark. It finds their leader, and destroys them. */
import assert from 'node:assert/strict';
import { removeTempDirectory } from '../cleanup.ts';
import { type EventuallyOptions, eventually } from '../eventually.ts';
import { killAll } from '../processes/server-process.ts';
import type { Member } from './member.ts';

const POLL_MS = 25;

export class MemberSet<M extends Member> {
	members: readonly M[];
	protected readonly statusDeadlineMs: number = 500;
	readonly #directory: string | null;

	/** `destroy` removes the directory. */
	constructor(members: readonly M[], directory: string | null = null) {
		this.members = members;
		this.#directory = directory;
	}

	get awake(): readonly M[] {
		return this.members.filter((member) => member.isAwake);
	}

	/** Waits for an unpaused member that reports itself as leader in the highest term among the unpaused members, and returns it. */
	leader(): Promise<M> {
		return eventually(() => this.#findLeader(this.awake), { what: 'a leader', everyMs: POLL_MS });
	}

	/** Waits for a leader other than `former`. It sends no request to `former`, which may not respond. */
	successor(former: M, options: Pick<EventuallyOptions, 'withinMs'> = {}): Promise<M> {
		return eventually(() => this.#findLeader(this.#awakeExcept(former)), { what: `a successor of ${former.name}`, ...options });
	}

	async follower(): Promise<M> {
		const [follower] = this.#awakeExcept(await this.leader());
		assert.ok(follower !== undefined, 'no follower is running and unpaused');
		return follower;
	}

	/** Kills all members and removes their data. */
	async destroy(): Promise<void> {
		await this.shutDown();
		if (this.#directory !== null) {
			removeTempDirectory(this.#directory);
		}
	}

	protected async shutDown(): Promise<void> {
		for (const member of this.members) {
			member.client.close();
		}
		await killAll(this.members.filter((member) => member.isRunning));
	}

	#awakeExcept(excluded: M): readonly M[] {
		return this.awake.filter((member) => member !== excluded);
	}

	async #findLeader(candidates: readonly M[]): Promise<M | null> {
		const statuses = await Promise.all(candidates.map(({ client }) => client.status(this.statusDeadlineMs).catch(() => null)));
		const term = Math.max(0, ...statuses.map((status) => status?.raftTerm ?? 0));
		return candidates[statuses.findIndex((status) => status?.raftTerm === term && status.leader === status.memberId)] ?? null;
	}
}
