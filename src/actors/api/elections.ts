/**
 * Records the elections that this member has observed since it started, for the dashboard: the term, the winner, the time without a leader, and the
 * apparent cause. Also logs each new leader.
 */
import { NO_MEMBER, type Slot, type Term } from '../../base/brand.ts';
import type { EngineReader } from '../../base/engine.ts';
import type { LeaderView } from '../../protocol/interfaces/api-worker.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import type { RoleChanged } from '../../protocol/messages.ts';
import { list } from '../../state/members/table.ts';

export interface ObservedElection {
	readonly term: Term;
	readonly leader: Slot;
	/** Ticks since the leader became known. */
	readonly ticksAgo: number;
	/** Ticks between the last contact with the previous leader and this election. Null if this member had no leader since startup. */
	readonly ticksWithout: number | null;
	/** `boot`: the first leader found at startup. `silence`: this member's election timeout expired. `other`: another member started the election. */
	readonly cause: 'boot' | 'silence' | 'other';
}

interface ElectionRecord extends Omit<ObservedElection, 'ticksAgo'> {
	readonly at: number;
}

const ELECTIONS_MAX = 64;

/** Logs each new leader with its member ID and name. The Raft core cannot log these, because it knows members only by a small number (slot). */
export class LeaderLogger {
	readonly #logger: Logger;
	#logged: { readonly leader: Slot; readonly term: Term } = { leader: NO_MEMBER, term: 0 as Term };

	constructor(logger: Logger) {
		this.#logger = logger;
	}

	/** Called on every tick, because a member that has just started may not have the leader's name yet. */
	check({ leader, term }: LeaderView, reader: EngineReader): void {
		if (leader === NO_MEMBER || (leader === this.#logged.leader && term === this.#logged.term)) {
			return;
		}
		const member = reader.read(list).find(({ slot, name }) => slot === leader && name !== '');
		if (member !== undefined) {
			this.#logged = { leader, term };
			this.#logger.log('info', 'the cluster has a leader', { term, 'leader-id': member.id, 'leader-name': member.name });
		}
	}
}

export class ElectionHistory {
	#records: ElectionRecord[] = [];
	#leader: Slot = NO_MEMBER;
	#lostAt: number | null = null;
	#wasSilent = false;

	/** `now` is in ticks. */
	record({ role, term, leader, silence }: RoleChanged, now: number): void {
		const lastContactAt = now - silence;
		this.#wasSilent ||= role === 'pre_candidate' || role === 'candidate';
		if (leader === NO_MEMBER) {
			this.#lostAt ??= this.#leader === NO_MEMBER ? null : lastContactAt;
		} else if (leader === this.#records.at(-1)?.leader && term === this.#records.at(-1)?.term) {
			// The same leader is back after a temporary loss of contact.
			this.#lostAt = null;
			this.#wasSilent = false;
		} else {
			const isFirst = this.#records.length === 0;
			const cause = this.#wasSilent ? 'silence' : isFirst ? 'boot' : 'other';
			const lostAt = this.#lostAt ?? lastContactAt;
			this.#records.push({ term, leader, at: now, ticksWithout: this.#hadLeader(lostAt) ? now - lostAt : null, cause });
			this.#records = this.#records.slice(-ELECTIONS_MAX);
			this.#lostAt = null;
			this.#wasSilent = false;
		}
		this.#leader = leader;
	}

	/** A member that starts receives the messages that a former leader has queued for it, even if that leader stepped down long ago. */
	#hadLeader(lastContactAt: number): boolean {
		const [first, second] = this.#records;
		return first !== undefined && (second !== undefined || first.cause !== 'boot' || lastContactAt > first.at + 1);
	}

	list(now: number): readonly ObservedElection[] {
		return this.#records.map(({ at, ...rest }) => ({ ...rest, ticksAgo: now - at }));
	}
}
