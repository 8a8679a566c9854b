/** The committed entries that the store has received, but not yet applied. */
import { assert, must } from '../../base/assert.ts';
import { toIndex } from '../../base/brand.ts';
import { APPLY_INFLIGHT_BYTES_MAX } from '../../base/limits.ts';
import type { EntryColumns } from '../../protocol/messages.ts';

/** Raft stops sending entries once APPLY_INFLIGHT_BYTES_MAX bytes are in flight, but its last message may overshoot that limit. */
const QUEUE_BYTES_MAX = 2 * APPLY_INFLIGHT_BYTES_MAX;

export class ApplyQueue {
	#batches: EntryColumns[] = [];
	#bytes = 0;
	#upTo = 0;

	get batches(): readonly EntryColumns[] {
		return this.#batches;
	}

	/** The index of the last entry received. */
	get upTo(): number {
		return this.#upTo;
	}

	get isEmpty(): boolean {
		return this.#batches.length === 0;
	}

	/** Called when a store was opened at this index. */
	reopen(applied: number): void {
		this.#upTo = applied;
	}

	push(entries: EntryColumns): void {
		assert(entries.first === this.#upTo + 1, () => `entry ${entries.first} does not follow the last queued index ${this.#upTo}`);
		this.#batches.push(entries);
		this.#upTo += entries.payloads.length;
		this.#bytes += bytesOf(entries);
		assert(this.#bytes <= QUEUE_BYTES_MAX || this.#batches.length === 1, () => `apply queue overflow: ${this.#bytes} bytes`);
	}

	/** Returns the first entry, without removing it. */
	head(): EntryColumns {
		return slice(must(this.#batches[0], 'a queued entry'), 0, 1);
	}

	/** Returns the size of the removed entries. */
	removeUpTo(index: number): number {
		const before = this.#bytes;
		const remaining = this.#batches.filter(({ first, payloads }) => first + payloads.length - 1 > index);
		this.#batches = remaining.map((entries) => (entries.first > index ? entries : slice(entries, index + 1 - entries.first)));
		this.#bytes = this.#batches.reduce((total, entries) => total + bytesOf(entries), 0);
		return before - this.#bytes;
	}
}

function bytesOf({ payloads }: EntryColumns): number {
	return payloads.reduce((total, payload) => total + payload.length, 0);
}

function slice({ first, terms, kinds, payloads }: EntryColumns, lo: number, hi?: number): EntryColumns {
	return { first: toIndex(first + lo), terms: terms.slice(lo, hi), kinds: kinds.slice(lo, hi), payloads: payloads.slice(lo, hi) };
}
