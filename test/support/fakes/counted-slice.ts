/** A time slice for background work that is measured in records instead of time, so that runs are deterministic. */
import type { WorkSlice } from '../../../src/protocol/interfaces/work-slice.ts';

export class CountedSlice implements WorkSlice {
	readonly #records: number;
	#left = 0;

	constructor(records: number) {
		this.#records = records;
	}

	begin(recordsMin = 0): void {
		this.#left = Math.max(this.#records, recordsMin);
	}

	isSpent(records: number): boolean {
		this.#left -= records;
		return this.#left <= 0;
	}
}
