/**
 * Keeps LMDB commits small while the file has many free pages, as it does after a large compaction.
 *
 * Each commit stores the list of the pages that it freed. A list of more than about 500 needs consecutive pages. To find them, lmdb-js loads a
 * fragmented free list up to its limit (FREE_LIST in engine.ts), which takes up to 100 ms.
 */

/** Below this, loading the whole free list takes about 10 ms at most. */
const FREE_BYTES_MAX = 32 * 2 ** 20;
/** A change frees about two pages. */
const CHANGES_PER_COMMIT = 160;
/** Measuring the free space takes as long as dozens of puts. */
const CHANGES_PER_MEASUREMENT = 4_096;

type Sizes = () => { readonly fileBytes: number; readonly usedBytes: number };

/** `changes` is always the total so far (LmdbWriteView.changes). */
export class FreeListGuard {
	readonly #sizes: Sizes;
	#committedAt = 0;
	#measureAt = 0;
	#isLong = false;

	constructor(sizes: Sizes) {
		this.#sizes = sizes;
	}

	isCommitDue(changes: number): boolean {
		if (changes - this.#committedAt < CHANGES_PER_COMMIT) {
			return false;
		}
		if (changes >= this.#measureAt) {
			this.#measureAt = changes + CHANGES_PER_MEASUREMENT;
			const { fileBytes, usedBytes } = this.#sizes();
			this.#isLong = fileBytes - usedBytes > FREE_BYTES_MAX;
		}
		return this.#isLong;
	}

	committed(changes: number): void {
		this.#committedAt = changes;
	}
}
