/**
 * The proposals that wait because the API worker has too many bytes in flight. Their memory is reserved in the input pool, and they count toward the
 * limit on requests. The request timeout starts when a proposal leaves this queue, unless the cluster completes no writes at all.
 */

import { EMPTY_BYTES } from '../../base/bytes.ts';
import { CODES } from '../../base/error-codes.ts';
import { SMALL_REQUEST_BYTES_MAX } from '../../base/limits.ts';
import type { CommandKind } from '../../protocol/command.ts';
import type { ProposalDone } from '../../protocol/interfaces/proposal-done.ts';
import type { Identity } from '../../state/auth/identity.ts';
import type { Admission } from './admission.ts';

export interface NewProposal {
	readonly kind: CommandKind;
	readonly body: Uint8Array;
	readonly deadline: number;
	readonly done: ProposalDone;
	/** True if `done` may run before the write is committed to LMDB. This is safe only if `done` does not read the store. */
	readonly isEarlyAck: boolean;
	readonly identity: Identity;
}

/** Large proposals leave the rest of the limit to small ones. */
const LARGE_SHARE = 2 / 3;

export class WaitingProposals {
	readonly #admission: Admission;
	readonly #start: (proposal: NewProposal) => void;
	/** Oldest first. */
	readonly #waiting = new Set<NewProposal>();
	/** One request timeout after the last result. */
	#progressDeadline = 0;

	constructor(admission: Admission, start: (proposal: NewProposal) => void) {
		this.#admission = admission;
		this.#start = start;
	}

	/** Starts an admitted proposal, or queues it. A write without a client may undo an earlier one, so it never passes the queue. */
	add(proposal: NewProposal): void {
		const mayPass = this.#waiting.size === 0 || (isSmall(proposal) && proposal.done.clientCall !== undefined);
		if (mayPass && this.#takeBytes(proposal)) {
			this.#start(proposal);
		} else {
			this.#waiting.add(proposal);
		}
	}

	/** Called when the store has returned the result of a proposal. */
	progressed(): void {
		this.#progressDeadline = this.#admission.deadline;
	}

	startFitting(): void {
		if (this.#waiting.size === 0) {
			return;
		}
		for (const proposal of this.#waiting) {
			if (!this.#takeBytes(proposal)) {
				return;
			}
			this.#waiting.delete(proposal);
			this.#start({ ...proposal, deadline: this.#admission.deadline });
		}
	}

	/** Also drops the proposals of clients that have given up, whose memory the pool no longer counts. */
	expire(now: number): void {
		for (const proposal of this.#waiting) {
			if (Math.max(proposal.deadline, this.#progressDeadline) <= now || proposal.done.clientCall?.isOver === true) {
				this.#fail(proposal, CODES.timeout.code);
			}
		}
	}

	failAll(code: number): void {
		for (const proposal of [...this.#waiting]) {
			this.#fail(proposal, code);
		}
	}

	#takeBytes(proposal: NewProposal): boolean {
		const share = isSmall(proposal) ? 1 : LARGE_SHARE;
		return this.#admission.takeBytes(proposal.body.length, isExemptFromLimits(proposal) ? Number.POSITIVE_INFINITY : share);
	}

	#fail(proposal: NewProposal, code: number): void {
		this.#waiting.delete(proposal);
		this.#admission.release(0);
		proposal.done(code, EMPTY_BYTES);
	}
}

/** Each cleanup follows a write that was admitted and applied, which bounds their number. */
export function isExemptFromLimits(proposal: NewProposal): boolean {
	return proposal.done.clientCall?.isCleanup === true && isSmall(proposal);
}

function isSmall({ body }: NewProposal): boolean {
	return body.length <= SMALL_REQUEST_BYTES_MAX;
}
