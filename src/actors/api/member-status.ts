/**
 * An API worker's view of its member: the current leader, whether the member is a learner, and whether it has published its name and client URLs and
 * is serving. Also notifies listeners when there has been no leader for too long, and delays calls that require a leader during an election.
 */
import { NO_MEMBER, type RequestId, type Term } from '../../base/brand.ts';
import { CODES } from '../../base/error-codes.ts';
import type { LeaderView } from '../../protocol/interfaces/api-worker.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import type { RoleChanged } from '../../protocol/messages.ts';
import { encodePublish, type PublishBody } from '../../state/members/commands.ts';

const ATTEMPTS_REMEMBERED_MAX = 1_024;
/** The limit on the size of the calls that wait for a leader. A smaller call counts as WAITER_BYTES, which also limits their number. */
const WAITING_BYTES_MAX = 16 * 2 ** 20;
const WAITER_BYTES = 512;

export interface MemberStatusOptions {
	/** Three election timeouts. */
	readonly leaderlessTicks: number;
	/** The time after the loss of a leader that does not count toward `leaderlessTicks`. */
	readonly leaderlessGraceTicks: number;
	/** Null on workers that do not publish. */
	readonly publication: Publication | null;
	/** Called once. */
	readonly announceServing: () => void;
}

export class MemberStatus {
	isLearner = false;
	readonly #options: MemberStatusOptions;
	readonly #leaderlessListeners = new Set<() => void>();
	#waiters: ((code: number) => void)[] = [];
	#waitingBytes = 0;
	#view: LeaderView = { role: 'follower', term: 0 as Term, leader: NO_MEMBER };
	#isServing = false;
	#ticksWithoutLeader = 0;
	#ticksOfLeader = 0;

	constructor(options: MemberStatusOptions) {
		this.#options = options;
	}

	get leaderView(): LeaderView {
		return this.#view;
	}

	/** Ticks since the current leader and term became known, or 0 without a leader. */
	get ticksOfLeader(): number {
		return this.#ticksOfLeader;
	}

	get hasLeader(): boolean {
		return this.#view.leader !== NO_MEMBER;
	}

	/** True during the first election timeout without a leader. A leadership transfer or a failover normally ends well within that time. */
	get isLeaderExpected(): boolean {
		return !this.hasLeader && this.#ticksWithoutLeader <= this.#options.leaderlessTicks / 3;
	}

	get isServing(): boolean {
		return this.#isServing;
	}

	roleChanged({ role, term, leader }: RoleChanged): void {
		if (leader !== this.#view.leader || term !== this.#view.term) {
			this.#ticksOfLeader = 0;
			this.#options.publication?.repeat();
		}
		this.#view = { role, term, leader };
		if (this.hasLeader) {
			this.#ticksWithoutLeader = -this.#options.leaderlessGraceTicks;
			this.#maybeServe();
		}
	}

	/** Delays a call of this size while a leader is expected. `done` receives 0 if a leader is known, and otherwise an error code. */
	awaitLeader(bytes: number, done: (code: number) => void): void {
		const counted = Math.max(bytes, WAITER_BYTES);
		if (this.isLeaderExpected && this.#waitingBytes + counted <= WAITING_BYTES_MAX) {
			this.#waitingBytes += counted;
			this.#waiters.push(done);
		} else {
			done(this.hasLeader ? CODES.ok.code : CODES.no_leader.code);
		}
	}

	/** Calls everything that waits in `awaitLeader` with `code`. */
	endWaits(code: number): void {
		const waiters = this.#waiters;
		this.#waiters = [];
		this.#waitingBytes = 0;
		for (const done of waiters) {
			done(code);
		}
	}

	/** Called for each applied request. Accepts publish attempts that already timed out; otherwise a lagging member would never start serving. */
	executed(requestId: RequestId, code: number, now: number): void {
		if (code === CODES.ok.code && this.#options.publication?.wasSent(requestId) === true) {
			this.published(code, now);
		}
	}

	published(code: number, now: number): void {
		this.#options.publication?.settled(code, now);
		this.#maybeServe();
	}

	/** Selects the timeout error. As in etcd, it is `timeout_leader_fail` if the proposal was made shortly before the current leader was elected. */
	timeoutCode(proposedAt: number, now: number): number {
		// The current tick has not been counted yet.
		const electedAt = now - 1 - this.#ticksOfLeader;
		const lostAt = electedAt - (2 / 3) * this.#options.leaderlessTicks;
		const isLeaderFailure = this.hasLeader && proposedAt > lostAt && proposedAt < electedAt;
		return (isLeaderFailure ? CODES.timeout_leader_fail : CODES.timeout).code;
	}

	/** Calls `listener` once, after `leaderlessTicks` without a leader. The returned function removes the listener. */
	onLeaderless(listener: () => void): () => void {
		this.#leaderlessListeners.add(listener);
		return () => this.#leaderlessListeners.delete(listener);
	}

	tick(): void {
		this.#ticksOfLeader = this.hasLeader ? this.#ticksOfLeader + 1 : 0;
		this.#ticksWithoutLeader = this.hasLeader ? -this.#options.leaderlessGraceTicks : this.#ticksWithoutLeader + 1;
		if (!this.hasLeader && !this.isLeaderExpected) {
			this.endWaits(CODES.no_leader.code);
		}
		if (this.#ticksWithoutLeader >= this.#options.leaderlessTicks) {
			const listeners = [...this.#leaderlessListeners];
			this.#leaderlessListeners.clear();
			for (const listener of listeners) {
				listener();
			}
		}
	}

	#maybeServe(): void {
		if (!this.#isServing && this.#options.publication?.isDone !== false) {
			this.#isServing = true;
			this.#options.announceServing();
		}
	}
}

/**
 * Publishes this member's name and client URLs in the members table. The command is proposed once a leader is known, and retried until the store has
 * applied it. One API worker per member does this.
 */
export class Publication {
	readonly #content: PublishBody;
	readonly #logger: Logger;
	readonly #backoffTicks: number;
	#state: 'due' | 'proposed' | 'done' = 'due';
	#notBefore = 0;
	/** Request IDs of the attempts. When the set is full, the earliest IDs are kept, because a lagging member applies those first. */
	readonly #attempts = new Set<RequestId>();

	/** `backoffTicks` delays the retry after a rejection, because each attempt costs a log entry. */
	constructor(content: PublishBody, backoffTicks: number, logger: Logger) {
		this.#content = content;
		this.#backoffTicks = backoffTicks;
		this.#logger = logger;
	}

	get isDone(): boolean {
		return this.#state === 'done';
	}

	/** Returns the command to propose now, or null if none is due. */
	take(now: number): Uint8Array | null {
		if (this.#state !== 'due' || now < this.#notBefore) {
			return null;
		}
		this.#state = 'proposed';
		return encodePublish(this.#content);
	}

	sent(requestId: RequestId): void {
		if (this.#attempts.size < ATTEMPTS_REMEMBERED_MAX) {
			this.#attempts.add(requestId);
		}
	}

	wasSent(requestId: RequestId): boolean {
		return this.#attempts.has(requestId);
	}

	/** Allows a new attempt at once. A leader change can drop the proposal, and a command that is applied as part of a snapshot gets no response. */
	repeat(): void {
		this.#state = this.#state === 'proposed' ? 'due' : this.#state;
	}

	/** After a timeout the outcome is unknown, but a retry is safe because publishing is idempotent. */
	settled(code: number, now: number): void {
		if (this.isDone) {
			return;
		}
		const { id, name, clientUrls } = this.#content;
		if (code === CODES.ok.code) {
			this.#state = 'done';
			const fields = { 'local-member-id': id, 'local-member-name': name, 'client-urls': clientUrls };
			this.#logger.log('info', 'published local member to cluster through raft', fields);
		} else {
			this.#state = 'due';
			const hasTimedOut = code === CODES.timeout.code || code === CODES.timeout_leader_fail.code;
			this.#notBefore = hasTimedOut ? now : now + this.#backoffTicks;
			this.#logger.log('warn', 'failed to publish local member to cluster through raft', { 'local-member-id': id, code });
		}
	}
}
