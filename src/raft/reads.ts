/**
 * Batches ReadIndex requests (Raft thesis 6.4). Reads that arrive in the same actor loop iteration share one round of heartbeats. A read never joins
 * a round whose heartbeats were already sent, because the replies might predate the read (etcd-io/etcd#20418). A round's ID (`context`) is never
 * reused within a process. A reply to a round also confirms all earlier rounds.
 */
import { assert } from '../base/assert.ts';
import type { Index, RequestId, Slot } from '../base/brand.ts';
import { READS_PENDING_MAX } from '../base/limits.ts';
import { Fifo } from './fifo.ts';

/** A read from a local client, or one forwarded by another member. */
export type ReadIndexRequest =
	{ readonly origin: 'local'; readonly requestId: RequestId } | { readonly origin: 'remote'; readonly from: Slot; readonly context: number };

interface Acknowledgments {
	/** The newest round that a quorum has acknowledged. */
	readonly confirmed: number;
	/** The newest round for which every follower with an uncommitted promise has reported its match index. */
	readonly reported: number;
	/** The leader's commit index, which takes those match indexes into account. */
	readonly commit: Index;
}

interface Round {
	readonly context: number;
	/** The highest index that any member may have committed when the round began. */
	readonly index: Index;
	readonly requests: readonly ReadIndexRequest[];
}

export class ReadQueue {
	#waiting: ReadIndexRequest[] = [];
	readonly #rounds = new Fifo<Round>();
	#count = 0;
	#newest = 0;

	/** ID of the newest unconfirmed round, or 0. Periodic heartbeats repeat it in case the round's own heartbeats were lost. */
	get openContext(): number {
		return this.#rounds.length === 0 ? 0 : this.#newest;
	}

	/** ID of the newest round ever started. A reply with a higher ID is invalid. */
	get newestContext(): number {
		return this.#newest;
	}

	get hasWaiting(): boolean {
		return this.#waiting.length > 0;
	}

	/** Returns false if too many reads are already pending. */
	add(request: ReadIndexRequest): boolean {
		if (this.#count >= READS_PENDING_MAX) {
			return false;
		}
		this.#waiting.push(request);
		this.#count++;
		return true;
	}

	/** Starts a round with all waiting reads. The caller sends its heartbeats in the same iteration. */
	begin(context: number, index: Index): void {
		assert(context > this.#newest, () => `read round ${context} is not newer than round ${this.#newest}`);
		assert(this.#waiting.length > 0, 'read round started without any reads');
		this.#rounds.push({ context, index, requests: this.#waiting });
		this.#waiting = [];
		this.#newest = context;
	}

	/** Ends the rounds that are complete. Their reads must wait until `index` is applied. */
	confirm({ confirmed, reported, commit }: Acknowledgments, visit: (request: ReadIndexRequest, index: Index) => void): void {
		for (let round = this.#rounds.peek(); round !== null && round.context <= confirmed; round = this.#rounds.peek()) {
			if (round.index > commit && round.context > reported) {
				return;
			}
			this.#rounds.shift();
			this.#count -= round.requests.length;
			for (const request of round.requests) {
				visit(request, Math.min(round.index, commit) as Index);
			}
		}
	}

	/** Empties the queue when this member loses leadership. */
	drop(visit: (request: ReadIndexRequest) => void): void {
		this.#rounds.forEach((round) => {
			round.requests.forEach(visit);
		});
		this.#rounds.clear();
		this.#waiting.forEach(visit);
		this.#waiting = [];
		this.#count = 0;
	}
}
