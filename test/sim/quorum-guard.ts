/**
 * Keeps the simulator from breaking a cluster that no system could save. It tracks the committed membership and every requested change that may have
 * taken effect or still may. Before a permanent loss or a new change, it checks that a quorum would remain for every possible outcome of those
 * changes.
 */
import type { Slot } from '../../src/base/brand.ts';
import type { Membership } from '../../src/raft/state.ts';
import { machineOf } from './bootstrap.ts';
import type { MembershipFacts } from './checkers/membership-facts.ts';

/** A new member has no slot yet, so it is identified by its future machine, which is assumed to be alive. */
export type Voter = Slot | `machine ${number}`;

export interface Change {
	readonly kind: 'add' | 'addLearner' | 'promote' | 'remove' | 'replace' | 'update';
	readonly joining: Voter | null;
	readonly leaving: Slot | null;
}

/** No new change is requested while this many have a pending or unknown outcome. */
export const PENDING_MAX = 4;

/** A member that is only down still votes. One that has lost its data, has left or abstains is out. */
export type Standing = 'votes' | 'unstarted' | 'out';

export interface KnownUpTo {
	readonly slot: Slot;
	readonly upTo: number;
}

export class QuorumGuard {
	readonly #facts: MembershipFacts;
	readonly #standingOf: (slot: Slot) => Standing;
	readonly #known: () => readonly KnownUpTo[];
	/** Changes that were requested and have no response yet. */
	readonly #pending = new Set<Change>();
	/** Changes whose outcome is unknown, because the request timed out or its error was ambiguous. */
	readonly #unknown = new Set<Change>();

	/** `known` returns each reliable member's durable commit index. */
	constructor(facts: MembershipFacts, standingOf: (slot: Slot) => Standing, known: () => readonly KnownUpTo[]) {
		this.#facts = facts;
		this.#standingOf = standingOf;
		this.#known = known;
	}

	get isFull(): boolean {
		return this.#pending.size + this.#unknown.size >= PENDING_MAX;
	}

	isPending(change: Change): boolean {
		return this.#pending.has(change);
	}

	begin(change: Change): void {
		this.#pending.add(change);
	}

	/** Called when the change has either been committed or definitely been rejected. */
	end(change: Change): void {
		this.#pending.delete(change);
	}

	markUnknown(change: Change): void {
		this.#pending.delete(change);
		this.#unknown.add(change);
	}

	/** Forgets the changes with an unknown outcome that turn out to have taken effect. */
	forgetDone(): void {
		const { members } = this.#facts.table;
		for (const change of this.#unknown) {
			const { joining, leaving } = change;
			const hasLeft = leaving === null || !members.some(({ slot }) => slot === leaving);
			const hasCome = joining === null || members.some(({ slot, learner, peerUrls }) => !learner && (slot === joining || isOn(peerUrls, joining)));
			if (hasLeft && hasCome && change.kind !== 'addLearner') {
				this.#unknown.delete(change);
			}
		}
	}

	mayLose(slot: Slot): boolean {
		// No member may be lost before the first membership is committed.
		return this.#facts.latest !== null && this.possibleVoterSets([]).every((voters) => this.#mayElect(voters, (voter) => voter !== slot));
	}

	mayRequest(change: Change): boolean {
		return this.possibleVoterSets([change]).every((voters) => voters.size > 0 && this.#mayElect(voters, () => true));
	}

	/** True if `core`, together with the members yet to be added, is a quorum of every possible membership. */
	isAlwaysQuorum(core: ReadonlySet<Slot>): boolean {
		return this.possibleVoterSets([]).every((voters) => this.#mayElect(voters, (voter) => typeof voter === 'string' || core.has(voter)));
	}

	/** Returns every voter set that may be in effect now, later, or after a crash reverts a member. A joint configuration contributes both halves. */
	possibleVoterSets(more: readonly Change[]): readonly ReadonlySet<Voter>[] {
		let sets: ReadonlySet<Voter>[] = this.#inEffect.flatMap(({ voters, votersOutgoing }) =>
			votersOutgoing.length === 0 ? [new Set(voters)] : [new Set(voters), new Set(votersOutgoing)],
		);
		for (const { joining, leaving } of [...this.#pending, ...this.#unknown, ...more]) {
			sets = sets.flatMap((voters) => {
				const changed = new Set(voters);
				if (joining !== null) {
					changed.add(joining);
				}
				if (leaving !== null) {
					changed.delete(leaving);
				}
				return [voters, changed];
			});
		}
		return sets;
	}

	/** The latest membership, and the earlier ones under which some member may still vote. */
	get #inEffect(): readonly Membership[] {
		const { history } = this.#facts;
		let oldest = history.length - 1;
		for (const { slot, upTo } of this.#known()) {
			const at = history.findLastIndex(({ index }) => index <= upTo);
			const view = history[at];
			if (view !== undefined && (view.voters.includes(slot) || view.votersOutgoing.includes(slot))) {
				oldest = Math.min(oldest, at);
			}
		}
		return history.slice(Math.max(0, oldest));
	}

	/** A member that has yet to start votes at once only if half of the voters confirm that it is new (src/state/members/joining.ts). */
	#mayElect(voters: ReadonlySet<Voter>, isAvailable: (voter: Voter) => boolean): boolean {
		const standings = [...voters].filter(isAvailable).map((voter) => (typeof voter === 'string' ? 'unstarted' : this.#standingOf(voter)));
		const voting = standings.filter((standing) => standing === 'votes').length;
		return voting >= voters.size / 2 && standings.filter((standing) => standing !== 'out').length > voters.size / 2;
	}
}

function isOn(peerUrls: readonly string[], comes: Voter): boolean {
	return comes === `machine ${machineOf(peerUrls[0] ?? '')}`;
}
