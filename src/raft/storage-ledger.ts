/**
 * Tracks the write batches sent to the log actor until they are fsynced. Each actor loop iteration sends at most one. They are fsynced in order.
 *
 * This guards against the ABA race described in etcd-raft's rawnode.go. An entry is written, overwritten by another leader's entry, and written again
 * before the first write is confirmed. If confirmations were matched only by (index, term), the first would appear to confirm the third write while
 * the second is still in flight. Each batch therefore records the highest index that it makes durable, and later truncations lower that index.
 */
import { assert } from '../base/assert.ts';
import type { Index, Slot, Term } from '../base/brand.ts';
import { Fifo } from './fifo.ts';
import type { Envelope } from './message.ts';
import type { PersistBatch } from './output.ts';
import type { RaftLog } from './raft-log.ts';
import { type Entry, type EntryId, type HardState, type LogSummary, NO_ENTRIES, NO_MARK } from './state.ts';

interface BatchInFlight {
	readonly batch: number;
	/** Entries up to this index are durable once the batch is fsynced. Later truncations lower this index. */
	safeUpTo: Index;
	/** The batch's last entry, or null if it has no entries. */
	readonly lastEntry: EntryId | null;
	readonly term: Term;
	readonly vote: Slot;
	readonly mark: EntryId | null;
}

export interface Completion {
	readonly safeUpTo: Index;
	/** The entry ID of the snapshot being installed (the mark), if the log has just recorded it durably. */
	readonly mark: EntryId | null;
}

export class StorageLedger {
	readonly #inFlight = new Fifo<BatchInFlight>();
	#batch = 0;
	#completed = 0;
	/** Highest index included in a batch. */
	#queued: Index;
	#queuedTerm: Term;
	#queuedVote: Slot;
	/** A lower bound on the commit index sent to the log actor. */
	#queuedCommit: Index;
	/** The commit index that a restart would recover, from the log or the store. */
	#knownCommit: Index;
	#durableTerm: Term;
	#durableVote: Slot;
	/** The oldest in-flight batch at the last tick (0 if none), and the number of ticks for which it has been the oldest. */
	#oldestAtTick = 0;
	#stalledTicks = 0;
	#truncateFrom: Index | null = null;
	#mark: EntryId | null = null;
	#resetTo: EntryId | null = null;

	constructor(summary: LogSummary) {
		const { hardState, before, last } = summary;
		this.#queued = last;
		// The summary's commit index may have been raised to the store's applied index, so use the start of the log as a safe lower bound.
		this.#queuedCommit = before.index;
		this.#knownCommit = hardState.commit;
		this.#queuedTerm = hardState.term;
		this.#queuedVote = hardState.vote;
		this.#durableTerm = hardState.term;
		this.#durableVote = hardState.vote;
	}

	/** Compaction must not pass this index, because the log must not start after the commit index stored on disk. */
	get queuedCommit(): Index {
		return this.#queuedCommit;
	}

	get durableTerm(): Term {
		return this.#durableTerm;
	}

	get durableVote(): Slot {
		return this.#durableVote;
	}

	/** True if no batch is in flight. */
	get isIdle(): boolean {
		return this.#inFlight.length === 0;
	}

	/** Ticks for which the oldest in-flight batch has been waiting for its fsync. */
	get stalledTicks(): number {
		return this.#inFlight.peek()?.batch === this.#oldestAtTick ? this.#stalledTicks : 0;
	}

	tick(): void {
		const oldest = this.#inFlight.peek()?.batch ?? 0;
		this.#stalledTicks = oldest !== 0 && oldest === this.#oldestAtTick ? this.#stalledTicks + 1 : 0;
		this.#oldestAtTick = oldest;
	}

	/** Records that the entries from `index` on were removed. */
	truncated(index: Index): void {
		if (index <= this.#queued) {
			this.#truncateFrom = Math.min(this.#truncateFrom ?? index, index) as Index;
			this.#queued = (index - 1) as Index;
		}
		this.#inFlight.forEach((record) => {
			record.safeUpTo = Math.min(record.safeUpTo, index - 1) as Index;
		});
	}

	/** Makes the next batch record that a snapshot is about to be installed at this entry. */
	mark(at: EntryId): void {
		this.#mark = at;
	}

	/**
	 * Makes the next batch clear the mark. If a stale mark matched the store's applied index, a later loss of the log would be mistaken for an
	 * interrupted install and silently repaired (storage/wal/reconcile.ts).
	 */
	unmark(): void {
		this.#mark = NO_MARK;
	}

	/** Makes the next batch reset the log to start after `to`. That batch's entries are appended after the reset. */
	reset(to: EntryId): void {
		this.#resetTo = to;
		this.#truncateFrom = null;
		this.#queued = to.index;
		this.#inFlight.forEach((record) => {
			record.safeUpTo = Math.min(record.safeUpTo, to.index) as Index;
		});
	}

	/**
	 * True if a batch must be written. A new commit index alone does not justify an fsync, unless it commits a membership change. Once a removal
	 * commits, the removed member may be shut down. If this member lost that commit index in a crash, it would still need the removed member's vote.
	 */
	hasWork(log: RaftLog, hardState: HardState, membershipUpTo: Index): boolean {
		return (
			(hardState.commit >= membershipUpTo && this.#knownCommit < membershipUpTo) ||
			log.last > this.#queued ||
			this.#truncateFrom !== null ||
			hardState.term !== this.#queuedTerm ||
			hardState.vote !== this.#queuedVote ||
			this.#mark !== null ||
			this.#resetTo !== null
		);
	}

	take(log: RaftLog, hardState: HardState, after: readonly Envelope[]): PersistBatch {
		assert(hardState.term >= this.#queuedTerm, () => `term decreased from ${this.#queuedTerm} to ${hardState.term}`);
		const entries = this.#unqueued(log);
		const newest = entries.length === 0 ? null : (entries[entries.length - 1] as Entry);
		this.#batch++;
		const batch: PersistBatch = {
			batch: this.#batch,
			truncateFrom: this.#truncateFrom,
			entries,
			hardState,
			mark: this.#mark,
			resetTo: this.#resetTo,
			after,
		};
		this.#inFlight.push({
			batch: this.#batch,
			safeUpTo: log.last,
			lastEntry: newest === null ? null : { index: newest.index, term: newest.term },
			term: hardState.term,
			vote: hardState.vote,
			mark: this.#mark === NO_MARK ? null : this.#mark,
		});
		this.#queued = log.last;
		this.#queuedTerm = hardState.term;
		this.#queuedVote = hardState.vote;
		this.#queuedCommit = hardState.commit;
		this.#knownCommit = hardState.commit;
		this.#truncateFrom = null;
		this.#mark = null;
		this.#resetTo = null;
		return batch;
	}

	/** Records that this batch and all earlier ones are fsynced. Returns null if the batch was already confirmed. */
	complete(batch: number, lastIndex: Index, lastTerm: Term): Completion | null {
		assert(batch <= this.#batch, () => `batch ${batch} was confirmed, but the newest batch is ${this.#batch}`);
		if (batch <= this.#completed) {
			return null;
		}
		this.#completed = batch;
		let safeUpTo = 0 as Index;
		let mark: EntryId | null = null;
		for (let record = this.#inFlight.peek(); record !== null && record.batch <= batch; record = this.#inFlight.peek()) {
			this.#inFlight.shift();
			safeUpTo = record.safeUpTo;
			mark = record.mark ?? mark;
			this.#durableTerm = record.term;
			this.#durableVote = record.vote;
			if (record.batch === batch && record.lastEntry !== null) {
				const { index, term } = record.lastEntry;
				assert(index === lastIndex && term === lastTerm, () => `batch ${batch} ends at (${index}, ${term}), confirmed (${lastIndex}, ${lastTerm})`);
			}
		}
		return { safeUpTo, mark };
	}

	#unqueued(log: RaftLog): readonly Entry[] {
		if (log.last === this.#queued) {
			return NO_ENTRIES;
		}
		const entries = log.slice((this.#queued + 1) as Index, (log.last + 1) as Index, Number.MAX_SAFE_INTEGER);
		assert(entries !== null, 'an unwritten entry was evicted from memory');
		return entries;
	}
}
