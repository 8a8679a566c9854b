/**
 * The Raft core's in-memory view of the log: the newest entries, the terms of all entries, and the indexes below.
 *
 *   before ... applied <= dispatched <= commit ... last        (Invariant, checked in invariants.ts)
 *
 * `commit` and `applied` can exceed `persisted`, because other members can form the quorum. storage-ledger.ts tracks the writes to disk.
 */
import { assert } from '../base/assert.ts';
import type { Index, Term } from '../base/brand.ts';
import { LargeEntries } from './large-entries.ts';
import type { Entry, EntryId, LogSummary } from './state.ts';
import { Tail } from './tail.ts';
import { TermMap } from './term-map.ts';

/** The approximate disk space of an entry, apart from its data. */
const ENTRY_OVERHEAD_BYTES = 64;

export class RaftLog {
	readonly #terms: TermMap;
	readonly #tail: Tail;
	readonly large = new LargeEntries();
	/** The total size of the entries that this process has appended. It never decreases. */
	appendedBytes = 0;
	#commit: Index;
	#persisted: Index;
	#dispatched: Index;
	#applied: Index;

	constructor(summary: LogSummary, applied: Index) {
		this.#terms = new TermMap(summary.before, summary.terms, summary.last);
		this.#tail = new Tail(summary.last);
		this.#commit = Math.max(summary.hardState.commit, applied) as Index;
		this.#persisted = summary.last;
		this.#dispatched = applied;
		this.#applied = applied;
	}

	get before(): EntryId {
		return this.#terms.before;
	}

	get last(): Index {
		return this.#terms.last;
	}

	get lastTerm(): Term {
		return this.#terms.lastTerm;
	}

	get commit(): Index {
		return this.#commit;
	}

	/** Entries up to this index survive any crash. */
	get persisted(): Index {
		return this.#persisted;
	}

	/** Highest index sent to the store to be applied, including before the last restart. */
	get dispatched(): Index {
		return this.#dispatched;
	}

	get applied(): Index {
		return this.#applied;
	}

	/** Index of the oldest entry in memory. */
	get memoryFirst(): Index {
		return this.#tail.first;
	}

	termAt(index: Index): Term | null {
		return this.#terms.termAt(index);
	}

	matches(index: Index, term: Term): boolean {
		return this.#terms.termAt(index) === term;
	}

	/** True if the given log is at least as up to date as this one, which is required for a vote (thesis 3.6.1). */
	isUpToDate(lastIndex: Index, lastTerm: Term): boolean {
		return lastTerm > this.lastTerm || (lastTerm === this.lastTerm && lastIndex >= this.last);
	}

	findConflictByTerm(index: Index, term: Term): EntryId {
		return this.#terms.findConflictByTerm(index, term);
	}

	append(entry: Entry): void {
		this.#terms.append(entry.term);
		this.#tail.append(entry);
		this.appendedBytes += ENTRY_OVERHEAD_BYTES + entry.data.length;
		this.large.append(entry.index, entry.data.length);
	}

	/** Removes a suffix that conflicts with the leader's log. Committed entries are never removed. */
	truncateFrom(index: Index): void {
		assert(index > this.#commit, () => `truncation at ${index} would drop committed entries up to ${this.#commit}`);
		this.#terms.truncateFrom(index);
		this.#tail.truncateFrom(index);
		this.large.truncateFrom(index);
		this.#persisted = Math.min(this.#persisted, index - 1) as Index;
	}

	commitTo(index: Index): void {
		assert(index >= this.#commit && index <= this.last, () => `commit index ${index} is outside [${this.#commit}, ${this.last}]`);
		this.#commit = index;
	}

	persistedTo(index: Index): void {
		assert(index <= this.last, () => `persisted index ${index} exceeds last index ${this.last}`);
		this.#persisted = Math.max(this.#persisted, index) as Index;
	}

	dispatchedTo(index: Index): void {
		assert(index > this.#dispatched && index <= this.#commit, () => `dispatched index ${index} is outside (${this.#dispatched}, ${this.#commit}]`);
		this.#dispatched = index;
	}

	appliedTo(index: Index): void {
		assert(index >= this.#applied && index <= this.#dispatched, () => `applied index ${index} is outside [${this.#applied}, ${this.#dispatched}]`);
		this.#applied = index;
	}

	/** Returns entries [lo, hi), limited to `bytesMax` bytes of data but always at least one entry. Returns null if `lo` is not in memory. */
	slice(lo: Index, hi: Index, bytesMax: number): readonly Entry[] | null {
		return lo < this.#tail.first ? null : this.#tail.slice(lo, hi, bytesMax);
	}

	get memoryBytes(): number {
		return this.#tail.bytes;
	}

	/** Evicts the oldest entries, but none after `upTo`, until at most `bytesMax` remain in memory. */
	evict(bytesMax: number, upTo: Index): void {
		assert(upTo <= this.#persisted, () => `eviction up to ${upTo} exceeds persisted index ${this.#persisted}`);
		this.#tail.evict(bytesMax, upTo);
	}

	compactTo(index: Index): void {
		assert(index <= this.#applied, () => `compaction to ${index} exceeds applied index ${this.#applied}`);
		assert(index <= this.#persisted, () => `compaction to ${index} exceeds persisted index ${this.#persisted}`);
		this.#terms.compactTo(index);
		this.large.compactTo(index);
	}

	/** Replaces the whole log with a snapshot. The snapshot must be durable in the store, and the WAL must already record that the install began. */
	reset(to: EntryId): void {
		assert(to.index > this.#commit, () => `snapshot index ${to.index} is not above commit index ${this.#commit}`);
		this.#terms.reset(to);
		this.#tail.reset(to.index);
		this.large.truncateFrom(0 as Index);
		this.#commit = to.index;
		this.#persisted = to.index;
		this.#dispatched = to.index;
		this.#applied = to.index;
	}
}
