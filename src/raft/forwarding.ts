/**
 * Forwards a follower's proposals to the leader, in one batch per iteration.
 *
 * A forwarded proposal is either applied, or rejected by the recipient, or its outcome stays unknown. It is resent only to the same leader in the same
 * term, under the same sequence number, so that the leader can drop a duplicate.
 */
import type { RequestId, Slot, Term } from '../base/brand.ts';
import { CODES, codeRow } from '../base/error-codes.ts';
import { Fifo } from './fifo.ts';
import type { ForwardRefused } from './message.ts';
import type { OutputDraft } from './output-draft.ts';
import type { EntryKind } from './state.ts';

/** The number of forwarded proposals that are remembered in order to match rejections to requests. Any older request has already timed out. */
const FORWARDED_MAX = 65_536;

interface Sent {
	readonly term: Term;
	readonly sequence: number;
	/** An element becomes null once its proposal has been rejected. */
	readonly requestIds: (RequestId | null)[];
}

interface Options {
	readonly boot: number;
	readonly messageBytesMax: number;
}

export class Forwarding {
	readonly #options: Options;
	readonly #draft: OutputDraft;
	#sequence = 1;
	#requestIds: RequestId[] = [];
	#kinds: EntryKind[] = [];
	#proposals: Uint8Array[] = [];
	readonly #sent = new Fifo<Sent>();
	#sentCount = 0;
	readonly #resends = new Map<RequestId, { readonly kind: EntryKind; readonly data: Uint8Array }>();

	constructor(options: Options, draft: OutputDraft) {
		this.#options = options;
		this.#draft = draft;
	}

	propose(requestId: RequestId, kind: EntryKind, data: Uint8Array): void {
		this.#requestIds.push(requestId);
		this.#kinds.push(kind);
		this.#proposals.push(data);
	}

	/** The caller supplies the data again, so that it is not kept in memory twice. Has no effect unless the proposal was sent in the current term. */
	resend(requestId: RequestId, kind: EntryKind, data: Uint8Array): void {
		this.#resends.set(requestId, { kind, data });
	}

	/** Sends the queued proposals to the leader. Called at the end of each iteration. */
	flush(leader: Slot, term: Term): void {
		this.#flushResends(leader, term);
		this.#flushProposals(leader, term);
	}

	/** Rejects unsent proposals. Called when the leader or the term changes. */
	leaderChanged(): void {
		const refused = CODES.leader_changed.code;
		for (const requestId of this.#requestIds) {
			this.#draft.refuse(requestId, refused);
		}
		this.#requestIds = [];
		this.#kinds = [];
		this.#proposals = [];
		this.#resends.clear();
		// Sent proposals stay in #sent, because the former leader may still reject them, which proves that they were not appended.
	}

	onRefused(message: ForwardRefused): void {
		const row = codeRow(message.code);
		// A rejection promises that the proposal had no effect. Replace any code that is not retryable with leader_changed.
		const code = row?.retryable === true ? row.code : CODES.leader_changed.code;
		if (message.boot !== this.#options.boot) {
			return;
		}
		const end = message.sequence + message.count;
		this.#sent.forEach((sent) => {
			const lo = Math.max(sent.sequence, message.sequence);
			const hi = Math.min(sent.sequence + sent.requestIds.length, end);
			for (let sequence = lo; sequence < hi; sequence++) {
				const requestId = sent.requestIds[sequence - sent.sequence] ?? null;
				if (requestId !== null) {
					sent.requestIds[sequence - sent.sequence] = null;
					this.#draft.refuse(requestId, code);
				}
			}
		});
	}

	#flushResends(leader: Slot, term: Term): void {
		if (this.#resends.size === 0) {
			return;
		}
		const { boot } = this.#options;
		this.#sent.forEach((sent) => {
			sent.requestIds.forEach((requestId, i) => {
				const proposal = requestId === null || sent.term !== term ? undefined : this.#resends.get(requestId);
				if (proposal !== undefined) {
					const { kind, data } = proposal;
					this.#draft.send(leader, term, { kind: 'forward_propose', boot, sequence: sent.sequence + i, kinds: [kind], proposals: [data] });
				}
			});
		});
		this.#resends.clear();
	}

	#flushProposals(leader: Slot, term: Term): void {
		let lo = 0;
		while (lo < this.#proposals.length) {
			let bytes = 0;
			let hi = lo;
			while (hi < this.#proposals.length && (hi === lo || bytes + (this.#proposals[hi] as Uint8Array).length <= this.#options.messageBytesMax)) {
				bytes += (this.#proposals[hi] as Uint8Array).length;
				hi++;
			}
			this.#draft.send(leader, term, {
				kind: 'forward_propose',
				boot: this.#options.boot,
				sequence: this.#sequence,
				kinds: this.#kinds.slice(lo, hi),
				proposals: this.#proposals.slice(lo, hi),
			});
			this.#remember(term, this.#requestIds.slice(lo, hi));
			lo = hi;
		}
		if (lo > 0) {
			this.#requestIds = [];
			this.#kinds = [];
			this.#proposals = [];
		}
	}

	#remember(term: Term, requestIds: RequestId[]): void {
		this.#sent.push({ term, sequence: this.#sequence, requestIds });
		this.#sequence += requestIds.length;
		this.#sentCount += requestIds.length;
		while (this.#sentCount > FORWARDED_MAX) {
			this.#sentCount -= this.#sent.shift()?.requestIds.length ?? this.#sentCount;
		}
	}
}
