/**
 * Proposes the commands that only a leader may issue, such as lease expiry, alarms and auto-compaction. A command is valid only in the term in which
 * it was proposed. Commands are not retried: the caller receives the outcome and decides whether to propose again.
 *
 *   propose --> outstanding --settled--> settled: the store executed or rejected the command
 *                           --refused--> refused: the command is in no log
 *                           --leadership lost, or snapshot installed--> lost: the outcome is unknown; the command may still be executed
 */

import { assert } from '../../base/assert.ts';
import { NO_MEMBER, type RequestId, type Slot, STORE_WORKER_ID, type Term, toRequestId } from '../../base/brand.ts';
import { LEADER_COMMANDS_MAX } from '../../base/limits.ts';
import { NumberMap } from '../../base/number-map.ts';
import { type CommandKind, encodeCommand, entryKindOf } from '../../protocol/command.ts';
import type { Propose, RoleChanged } from '../../protocol/messages.ts';
import { MEMBER_IDENTITY } from '../../state/auth/identity.ts';

export type LeaderOutcome =
	| { readonly kind: 'settled'; readonly code: number; readonly response: Uint8Array }
	| { readonly kind: 'refused'; readonly code: number }
	| { readonly kind: 'lost' };

export type LeaderDone = (outcome: LeaderOutcome) => void;

export interface LeaderProposer {
	/** The term in which this member is leader, or null. A new leader reports null until it has applied an entry of its own term. */
	readonly leadingTerm: Term | null;
	/**
	 * Returns false if `leadingTerm` is null, too many commands are outstanding, or `isAllowed` rejects the kind. Otherwise `done` is called once,
	 * asynchronously.
	 */
	propose(kind: CommandKind, body: Uint8Array, done: LeaderDone): boolean;
}

export interface LeaderCommandsPorts {
	readonly boot: number;
	/** NO_MEMBER while this member is not in its own members table. */
	readonly slot: () => Slot;
	readonly post: (message: Propose) => void;
	/** Whether commands of this kind are allowed. A migration from etcd forbids compactions. */
	readonly isAllowed: (kind: CommandKind) => boolean;
}

export class LeaderCommands implements LeaderProposer {
	readonly #ports: LeaderCommandsPorts;
	readonly #outstanding = new NumberMap<LeaderDone>();
	/** Generates the IDs of all requests from the store actor to Raft, so that the IDs are unique. */
	#counter = 0;
	/** The term in which this member is leader, even if no entry of that term has been applied yet. */
	#leaderTerm: Term | null = null;
	#appliedTerm = 0 as Term;

	constructor(ports: LeaderCommandsPorts) {
		this.#ports = ports;
	}

	get leadingTerm(): Term | null {
		return this.#leaderTerm === this.#appliedTerm ? this.#leaderTerm : null;
	}

	nextRequestId(): RequestId {
		this.#counter += 1;
		return toRequestId(STORE_WORKER_ID, this.#counter);
	}

	propose(kind: CommandKind, body: Uint8Array, done: LeaderDone): boolean {
		const term = this.leadingTerm;
		const slot = this.#ports.slot();
		if (term === null || slot === NO_MEMBER || this.#outstanding.size >= LEADER_COMMANDS_MAX || !this.#ports.isAllowed(kind)) {
			return false;
		}
		const requestId = this.nextRequestId();
		const data = encodeCommand({ kind, origin: { slot, boot: this.#ports.boot, requestId }, term, identity: MEMBER_IDENTITY, body });
		this.#outstanding.set(requestId, done);
		this.#ports.post({ kind: 'propose', onlyTerm: term, requestId, entryKind: entryKindOf(kind), data });
		return true;
	}

	roleChanged({ role, term }: RoleChanged): void {
		const leaderTerm = role === 'leader' ? term : null;
		if (leaderTerm !== this.#leaderTerm) {
			this.#leaderTerm = leaderTerm;
			this.abandonAll();
		}
	}

	applied(term: Term): void {
		assert(term >= this.#appliedTerm || this.#leaderTerm === null, () => `applied term decreased from ${this.#appliedTerm} to ${term} on the leader`);
		this.#appliedTerm = term;
	}

	/** Handles a rejection by Raft. Returns false if no outstanding command has this ID. */
	refused(requestId: RequestId, code: number): boolean {
		return this.#finish(requestId, { kind: 'refused', code });
	}

	settled(requestId: RequestId, code: number, response: Uint8Array): void {
		this.#finish(requestId, { kind: 'settled', code, response });
	}

	abandonAll(): void {
		const lost = this.#outstanding.values();
		this.#outstanding.clear();
		for (const done of lost) {
			done({ kind: 'lost' });
		}
	}

	#finish(requestId: RequestId, outcome: LeaderOutcome): boolean {
		const done = this.#outstanding.get(requestId);
		this.#outstanding.delete(requestId);
		done?.(outcome);
		return done !== undefined;
	}
}
