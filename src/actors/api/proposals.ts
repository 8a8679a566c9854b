/**
 * Tracks an API worker's outstanding proposals. A proposal ends when the store applies or rejects it (settled), when Raft rejects it permanently, or
 * when it times out. A timeout is never reported as a rejection, because the outcome is unknown. A parked proposal is waiting for a leader.
 *
 *   propose --> sent --settled--> done
 *     |         ^ | |
 *     |   leader| | +--RESPONSE_FOLLOWS--> executed: the response comes later, with no deadline
 *     v         | | rejected for lack of a leader: it is in no log, so a retry cannot apply it twice
 *   parked -----+ +--> parked         sent or parked --deadline--> timed out
 *
 * Each attempt is bound to a term: the store ignores the command if its log entry has any other term. Terms never decrease along the log. Once the
 * store has applied an entry of a later term without returning a result, the attempt can therefore never take effect, and the proposal is sent again.
 * A proposal whose client has given up is dropped instead (protocol/interfaces/proposal-done.ts).
 */

import { Arrivals, type Arriving, NOT_ARRIVED } from '../../base/arrivals.ts';
import { assert } from '../../base/assert.ts';
import type { RequestId, Term } from '../../base/brand.ts';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import { CODES } from '../../base/error-codes.ts';
import { NumberMap } from '../../base/number-map.ts';
import { entryKindOf } from '../../protocol/command.ts';
import { RESPONSE_FOLLOWS } from '../../protocol/messages.ts';
import { ENTRY_KIND } from '../../raft/state.ts';
import type { Admission } from './admission.ts';
import { type NewProposal, WaitingProposals } from './waiting-proposals.ts';

export interface ProposalPorts {
	/** Sends a proposal that is bound to `term` under a new request ID, and returns that ID. */
	readonly send: (proposal: NewProposal, term: Term) => RequestId;
	/** Repeats an attempt. Raft ensures that at most one copy is appended. */
	readonly resend: (proposal: NewProposal, term: Term, requestId: RequestId) => void;
	/** The latest term that Raft has reported. */
	readonly term: () => Term;
	readonly hasLeader: () => boolean;
}

interface Proposal extends NewProposal, Arriving {
	/**
	 * The ID of the latest attempt, or null while parked. Each attempt has its own ID: if a delayed rejection of an earlier attempt were attributed to
	 * the current one, the command would be proposed twice.
	 */
	requestId: RequestId | null;
	/** The term that the latest attempt is bound to, or ANY_TERM if a later term would not prove that the attempt was lost. */
	term: Term;
}

const ANY_TERM = 0 as Term;

const LEADER_UNAVAILABLE_CODES: ReadonlySet<number> = new Set([
	CODES.no_leader.code,
	CODES.leader_changed.code,
	CODES.not_leader.code,
	CODES.membership_pending.code,
]);

/** True if the request itself was not at fault: there was no leader, or the leader had not finished the previous membership change. */
export function isLeaderUnavailable(code: number): boolean {
	return LEADER_UNAVAILABLE_CODES.has(code);
}

export class PendingProposals {
	readonly waiting: WaitingProposals;
	readonly #admission: Admission;
	readonly #ports: ProposalPorts;
	/** Proposals that are sent or parked. They have the same timeout, so arrival order is deadline order. */
	readonly #open = new Arrivals<Proposal>();
	readonly #sent = new NumberMap<Proposal>();
	/** Proposals that the store has executed or is executing, but whose response has not arrived yet. */
	readonly #executed = new NumberMap<Proposal>();
	#parked: Proposal[] = [];
	/** Counts the proposals that were not executed or whose outcome is unknown. */
	failed = 0;
	/** Counts the attempts that were lost in a leader change and sent again. */
	retried = 0;
	#appliedTerm = 0 as Term;

	constructor(admission: Admission, ports: ProposalPorts) {
		this.#admission = admission;
		this.#ports = ports;
		this.waiting = new WaitingProposals(admission, (proposal) => this.add(proposal, !ports.hasLeader()));
	}

	get pending(): number {
		return this.#open.size + this.#executed.size;
	}

	/** The caller must have admitted the proposal, and must not modify the body until `done` is called. */
	add({ kind, body, deadline, done, isEarlyAck, identity }: NewProposal, shouldPark: boolean): void {
		const entry: Proposal = { kind, body, deadline, done, isEarlyAck, identity, arrival: NOT_ARRIVED, requestId: null, term: ANY_TERM };
		this.#open.add(entry);
		if (shouldPark) {
			this.#parked.push(entry);
		} else {
			this.#attempt(entry);
		}
	}

	/** Handles a rejection by Raft. Returns false if no outstanding proposal has this ID. */
	refuse(requestId: RequestId, code: number): boolean {
		const entry = this.#sent.get(requestId);
		if (entry === undefined) {
			return false;
		}
		assert(code !== 0, 'a rejection has code 0');
		if (isLeaderUnavailable(code)) {
			this.#park(entry, requestId);
		} else {
			this.#fail(entry, code);
		}
		return true;
	}

	settle(requestId: RequestId, code: number, response: Uint8Array): void {
		const entry = this.#sent.get(requestId) ?? this.#executed.get(requestId);
		if (entry === undefined) {
			return;
		}
		this.waiting.progressed();
		if (code === RESPONSE_FOLLOWS) {
			this.#open.delete(entry);
			this.#sent.delete(requestId);
			this.#executed.set(requestId, entry);
		} else if (code === CODES.leader_changed.code) {
			// The entry was appended in another term, so the store ignored it.
			this.#lost(entry, requestId);
		} else {
			this.#finish(entry, code, response);
		}
	}

	/** Parks the proposals that earlier terms have lost. Must be called after settle() has handled all results up to the entry of this term. */
	applied(term: Term): void {
		if (term <= this.#appliedTerm) {
			return;
		}
		this.#appliedTerm = term;
		for (const entry of this.#open.all()) {
			if (entry.requestId !== null && entry.term !== ANY_TERM && entry.term < term) {
				this.#lost(entry, entry.requestId);
			}
		}
	}

	/** Called when a snapshot has replaced the store. The snapshot may contain any proposal in flight, and the new store sends no results for those. */
	storeReplaced(): void {
		for (const entry of this.#open.all()) {
			entry.term = ANY_TERM;
		}
		for (const entry of this.#executed.values()) {
			this.#fail(entry, CODES.timeout.code);
		}
	}

	/** Sends the parked proposals in arrival order. Called when a leader is known. */
	retryParked(): void {
		const parked = this.#parked;
		if (parked.length === 0) {
			return;
		}
		this.#parked = [];
		for (const entry of parked) {
			if (this.#open.has(entry)) {
				this.#attempt(entry);
			}
		}
	}

	/** Called when contact with the leader is restored, because the proposals in flight may have been lost with a connection. */
	resendAll(): void {
		for (const entry of this.#open.all()) {
			const isCurrent = entry.term === ANY_TERM || entry.term === this.#ports.term();
			if (entry.requestId !== null && isCurrent && entry.done.clientCall?.isOver !== true) {
				this.#ports.resend(entry, entry.term, entry.requestId);
			}
		}
	}

	/** `codeOf` selects the timeout error for a proposal with the given deadline. */
	expire(now: number, codeOf: (deadline: number) => number): void {
		this.waiting.expire(now);
		for (let entry = this.#open.oldest(); entry !== null && entry.deadline <= now; entry = this.#open.oldest()) {
			this.#fail(entry, codeOf(entry.deadline));
		}
		if (this.#parked.length > 0) {
			this.#parked = this.#parked.filter((entry) => this.#open.has(entry));
		}
	}

	/** Called on shutdown, if no leader is expected. Parked proposals are waiting for a leader, so they are not in any log. */
	failParked(code: number): void {
		this.waiting.failAll(code);
		const parked = this.#parked;
		this.#parked = [];
		for (const entry of parked) {
			this.#fail(entry, code);
		}
	}

	failAll(code: number): void {
		this.waiting.failAll(code);
		for (const entry of [...this.#open.all(), ...this.#executed.values()]) {
			this.#fail(entry, code);
		}
		this.#parked = [];
	}

	#attempt(entry: Proposal): void {
		if (entry.done.clientCall?.isOver === true) {
			this.#fail(entry, CODES.timeout.code);
			return;
		}
		// A member replacement has no result until a later entry ends the joint configuration, so a missing result would prove nothing.
		const isMembership = entryKindOf(entry.kind) === ENTRY_KIND.membership;
		entry.term = isMembership ? ANY_TERM : (Math.max(this.#ports.term(), this.#appliedTerm) as Term);
		const requestId = this.#ports.send(entry, entry.term);
		assert(!this.#sent.has(requestId), () => `request ID ${requestId} is already in use`);
		entry.requestId = requestId;
		this.#sent.set(requestId, entry);
	}

	#lost(entry: Proposal, requestId: RequestId): void {
		this.retried += entry.done.clientCall?.isOver === true ? 0 : 1;
		this.#park(entry, requestId);
	}

	#park(entry: Proposal, requestId: RequestId): void {
		this.#sent.delete(requestId);
		entry.requestId = null;
		this.#parked.push(entry);
	}

	#fail(entry: Proposal, code: number): void {
		this.failed += 1;
		this.#finish(entry, code, EMPTY_BYTES);
	}

	#finish(entry: Proposal, code: number, response: Uint8Array): void {
		const wasExecuted = entry.requestId !== null && this.#executed.delete(entry.requestId);
		if (!this.#open.delete(entry) && !wasExecuted) {
			return;
		}
		if (entry.requestId !== null) {
			this.#sent.delete(entry.requestId);
		}
		this.#admission.release(entry.body.length);
		entry.done(code, response);
	}
}
