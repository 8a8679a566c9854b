/**
 * Maps log indexes to the time at which this member first saw them. The log archiver polls the WAL and the store, and adds one mark (an index and a
 * time) whenever it finds new entries. The log itself has no timestamps, because the members' clocks differ.
 */
import { assert } from '../../../base/assert.ts';
import type { Milliseconds } from '../archive-names.ts';

/** The entries after the previous mark, up to `index`, were first seen at `time`. */
export interface TimeMark {
	readonly index: number;
	readonly time: Milliseconds;
}

/** Enough for about three hours at ten polls per second. Above this limit, every second mark in the older half is dropped. */
const MARKS_MAX = 100_000;

export class TimeMarks {
	readonly #capacity: number;
	#marks: TimeMark[] = [];

	constructor(capacity = MARKS_MAX) {
		this.#capacity = capacity;
	}

	/** Records that the log had reached `index` at `time`. Times never decrease, even if the clock is set back. */
	note(index: number, time: Milliseconds): void {
		// Drop the marks of entries that were truncated.
		while (index <= (this.#marks.at(-1)?.index ?? -1)) {
			if (index === this.#marks.at(-1)?.index) {
				return;
			}
			this.#marks.pop();
		}
		this.#marks.push({ index, time: Math.max(time, this.#marks.at(-1)?.time ?? time) });
		if (this.#marks.length > this.#capacity) {
			this.#thinOut();
		}
	}

	/** Returns the marks that cover entries [first, last]. The index of the final mark is capped at `last`. */
	of(first: number, last: number): readonly TimeMark[] {
		const from = this.#marks.findIndex(({ index }) => index >= first);
		const to = this.#marks.findIndex(({ index }) => index >= last);
		assert(from >= 0 && to >= from, () => `no time marks for entries ${first} to ${last}`);
		return this.#marks.slice(from, to + 1).map((mark) => ({ ...mark, index: Math.min(mark.index, last) }));
	}

	/** Returns the time at which the entry was first seen, or null if it has not been seen yet. */
	at(index: number): Milliseconds | null {
		return this.#marks.find((mark) => mark.index >= index)?.time ?? null;
	}

	/** Drops the marks up to `index`. */
	forget(index: number): void {
		const kept = this.#marks.findIndex((mark) => mark.index > index);
		this.#marks = kept < 0 ? this.#marks.slice(-1) : this.#marks.slice(kept);
	}

	#thinOut(): void {
		const half = Math.floor(this.#marks.length / 2);
		this.#marks = this.#marks.filter((_, i) => i >= half || i % 2 === 1);
	}
}
