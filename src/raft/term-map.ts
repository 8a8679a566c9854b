/** Maps each retained log index to its term. Run-length encoding needs only a few numbers for millions of entries. */
import { assert } from '../base/assert.ts';
import type { Index, Term } from '../base/brand.ts';
import { partitionPoint } from '../base/partition-point.ts';
import type { EntryId } from './state.ts';

export class TermMap {
	/** Run i covers indexes starts[i] to starts[i + 1] - 1, and the final run ends at `last`. Invariant: both arrays strictly increase. */
	#starts: Index[] = [];
	#terms: Term[] = [];
	#before: EntryId;
	#last: Index;

	constructor(before: EntryId, runs: readonly EntryId[], last: Index) {
		this.#before = before;
		this.#last = before.index;
		for (const run of runs) {
			assert(run.index > this.#last || this.#starts.length === 0, () => `term run at ${run.index} out of order`);
			assert(this.#starts.length > 0 || run.index === before.index + 1, () => `first term run at ${run.index}, log from ${before.index + 1}`);
			this.#last = (run.index - 1) as Index;
			this.append(run.term);
		}
		assert(runs.length > 0 ? last >= this.#last : last === before.index, () => `term runs end beyond ${last}`);
		this.#last = last;
	}

	/** The entry just before the first retained one. Its term is still known. */
	get before(): EntryId {
		return this.#before;
	}

	get last(): Index {
		return this.#last;
	}

	get lastTerm(): Term {
		return this.#terms.length === 0 ? this.#before.term : (this.#terms[this.#terms.length - 1] as Term);
	}

	/** Returns the first entry of each run, as the constructor takes them. */
	runs(): readonly EntryId[] {
		return this.#starts.map((index, run) => ({ index, term: this.#terms[run] as Term }));
	}

	append(term: Term): void {
		assert(term >= this.lastTerm, () => `entry term decreased from ${this.lastTerm} to ${term}`);
		this.#last = (this.#last + 1) as Index;
		if (this.#terms.length === 0 || term !== this.lastTerm) {
			this.#starts.push(this.#last);
			this.#terms.push(term);
		}
	}

	/** Returns null for an index below `before` or after the last entry. */
	termAt(index: Index): Term | null {
		if (index > this.#last || index < this.#before.index) {
			return null;
		}
		if (index === this.#before.index) {
			return this.#before.term;
		}
		return this.#terms[this.#runOf(index)] as Term;
	}

	truncateFrom(index: Index): void {
		assert(index > this.#before.index && index <= this.#last, () => `truncation at ${index} outside (${this.#before.index}, ${this.#last}]`);
		while (this.#starts.length > 0 && (this.#starts[this.#starts.length - 1] as Index) >= index) {
			this.#starts.pop();
			this.#terms.pop();
		}
		this.#last = (index - 1) as Index;
	}

	/** Drops the entries up to and including `index`, but keeps the term of that entry. */
	compactTo(index: Index): void {
		assert(index >= this.#before.index && index <= this.#last, () => `compaction to ${index} outside [${this.#before.index}, ${this.#last}]`);
		if (index === this.#before.index) {
			return;
		}
		const run = this.#runOf(index);
		this.#before = { index, term: this.#terms[run] as Term };
		this.#starts = this.#starts.slice(run);
		this.#terms = this.#terms.slice(run);
		if (index === this.#last || this.#starts[1] === index + 1) {
			this.#starts.shift();
			this.#terms.shift();
		} else {
			this.#starts[0] = (index + 1) as Index;
		}
	}

	/** Empties the map, so that the log starts after `to`. */
	reset(to: EntryId): void {
		this.#starts = [];
		this.#terms = [];
		this.#before = to;
		this.#last = to.index;
	}

	/**
	 * Returns the highest entry at or below `index` whose term is at most `term`. This is the last point at which two logs can agree. The search skips
	 * a whole term at a time (Raft paper, end of 5.3). The returned term is 0 if the entry has been compacted.
	 */
	findConflictByTerm(index: Index, term: Term): EntryId {
		if (index < this.#before.index) {
			return { index, term: 0 as Term };
		}
		let at = Math.min(index, this.#last) as Index;
		while (at > this.#before.index) {
			const run = this.#runOf(at);
			if ((this.#terms[run] as Term) <= term) {
				return { index: at, term: this.#terms[run] as Term };
			}
			at = ((this.#starts[run] as Index) - 1) as Index;
		}
		if (this.#before.term <= term) {
			return this.#before;
		}
		return { index: Math.max(0, this.#before.index - 1) as Index, term: 0 as Term };
	}

	#runOf(index: Index): number {
		// Fast path: nearly all lookups hit the newest run.
		const hi = this.#starts.length - 1;
		if ((this.#starts[hi] as Index) <= index) {
			return hi;
		}
		return partitionPoint(0, hi, (run) => (this.#starts[run] as Index) <= index) - 1;
	}
}
