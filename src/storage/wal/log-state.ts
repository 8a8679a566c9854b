/**
 * The log's metadata (hard state, first and last index, terms, and any pending snapshot install), with assertions on every change. Recent entries are
 * in the WAL (segments/wal-log-store.ts), and older entries are in LMDB (engine-log-store.ts). Both stores use this class.
 */
import { assert, must } from '../../base/assert.ts';
import type { Index, Term } from '../../base/brand.ts';
import type { EntryId, HardState } from '../../raft/state.ts';
import { TermMap } from '../../raft/term-map.ts';
import type { LogBatch, LogColumns, LogContents } from './log-store.ts';

/** A summary of the log at one point in time, without the entries or the compaction point. */
export interface LogPosition {
	readonly hardState: HardState;
	/** The last committed entry. */
	readonly committed: EntryId;
	readonly last: Index;
	readonly mark: EntryId | null;
}

export class LogState {
	readonly #terms: TermMap;
	#hardState: HardState;
	#mark: EntryId | null;

	constructor(found: LogContents) {
		this.#terms = new TermMap(found.before, found.terms, found.last);
		this.#hardState = found.hardState;
		this.#mark = found.mark;
	}

	get hardState(): HardState {
		return this.#hardState;
	}

	get before(): EntryId {
		return this.#terms.before;
	}

	get last(): Index {
		return this.#terms.last;
	}

	contents(): LogContents {
		return { hardState: this.#hardState, before: this.before, last: this.last, terms: this.#terms.runs(), mark: this.#mark };
	}

	position(): LogPosition {
		const { commit: index } = this.#hardState;
		const committed = { index, term: must(this.#terms.termAt(index), 'the term of the last committed entry') };
		return { hardState: this.#hardState, committed, last: this.last, mark: this.#mark };
	}

	/**
	 * Applies one batch in this order: reset, truncation, entries, hard state, snapshot install marker. Throws if the batch violates an invariant,
	 * which leaves this object unusable.
	 */
	apply(batch: LogBatch): void {
		if (batch.resetTo !== null) {
			this.#reset(batch.resetTo);
		}
		if (batch.truncateFrom !== null) {
			this.#truncate(batch.truncateFrom);
		}
		this.#append(batch.entries);
		// A snapshot contains only applied entries, so its index is committed even if the batch's commit index is lower.
		const commit = Math.max(batch.hardState.commit, batch.resetTo?.index ?? 0) as Index;
		this.#advanceHardState({ ...batch.hardState, commit });
		if (batch.mark !== null) {
			this.#mark = batch.mark.index === 0 ? null : batch.mark;
		}
	}

	/** Makes the log start after `upTo`. Returns false if the log was already compacted that far. */
	compact(upTo: Index): boolean {
		if (upTo <= this.before.index) {
			return false;
		}
		assert(upTo <= this.last, () => `compaction to ${upTo} exceeds last index ${this.last}`);
		this.#terms.compactTo(upTo);
		// Compacted entries have been applied, so they are committed. Raise the commit index to cover them.
		if (this.#hardState.commit < upTo) {
			this.#hardState = { ...this.#hardState, commit: upTo };
		}
		return true;
	}

	/** Restarts the log after `point`, the last entry of an installed snapshot. Any later entries conflict with the snapshot and are dropped. */
	#reset(point: EntryId): void {
		assert(point.index > this.#hardState.commit, () => `reset to ${point.index}, but entry ${this.#hardState.commit} is committed`);
		this.#terms.reset(point);
		this.#mark = null;
	}

	#truncate(from: Index): void {
		assert(from > this.#hardState.commit, () => `truncation from ${from}, but entry ${this.#hardState.commit} is committed`);
		if (from <= this.last) {
			this.#terms.truncateFrom(from);
		}
	}

	#append(entries: LogColumns): void {
		const count = entries.terms.length;
		assert(entries.kinds.length === count && entries.payloads.length === count, 'entry columns differ in length');
		assert(count === 0 || entries.first === this.last + 1, () => `entry ${entries.first} appended after entry ${this.last}`);
		assert(
			count === 0 || (entries.terms[0] as Term) >= this.#terms.lastTerm,
			() => `entry term ${entries.terms[0]} is below the last term ${this.#terms.lastTerm}`,
		);
		for (let i = 0; i < count; i++) {
			this.#terms.append(entries.terms[i] as Term);
		}
	}

	/** Validates the hard state before it becomes durable, independently of the Raft core's own checks. */
	#advanceHardState(next: HardState): void {
		const current = this.#hardState;
		assert(next.term >= current.term, () => `term decreased to ${next.term} from ${current.term}`);
		assert(
			next.term > current.term || current.vote === 0 || next.vote === current.vote,
			() => `vote for ${next.vote} after ${current.vote} in term ${current.term}`,
		);
		assert(next.commit >= current.commit, () => `commit index decreased to ${next.commit} from ${current.commit}`);
		assert(next.commit <= this.last, () => `commit index ${next.commit} exceeds last index ${this.last}`);
		assert(next.term >= this.#terms.lastTerm, () => `term ${next.term} is below the last entry's term ${this.#terms.lastTerm}`);
		this.#hardState = next;
	}
}
