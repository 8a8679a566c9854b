/** Extracts committed entries from the WAL, in order and without duplicates. Buffers other entries until they are committed or truncated. */
import { assert } from '../../../base/assert.ts';
import type { Index } from '../../../base/brand.ts';
import type { DecodedEntry } from '../../../storage/wal/layout.ts';
import type { LogBatch, LogColumns } from '../../../storage/wal/log-store.ts';
import type { WalStep } from '../../../storage/wal/segments/steps.ts';

export interface StepSource {
	/** Returns the operations in the next WAL record, 'end' if there is no next record yet, or 'lost' if it was overwritten. */
	next(): readonly WalStep[] | 'end' | 'lost';
}

export class CommittedEntries {
	readonly #source: StepSource;
	/** Index of the first entry in #waiting, or of the next expected entry if #waiting is empty. */
	#next: Index;
	#waiting: DecodedEntry[] = [];
	#bytes = 0;
	/** The highest commit index found in the WAL records. It lags slightly behind the true commit index. */
	#commit = 0;
	/** True from the WAL record that announces a snapshot install until the log is reset or the install has failed. */
	#isInstalling = false;
	#isLost = false;
	#isAtEnd = false;

	/** `next` is the index of the first entry to return. `source` must start at or before that entry. */
	constructor(source: StepSource, next: Index) {
		this.#source = source;
		this.#next = next;
	}

	get next(): Index {
		return this.#next;
	}

	/** True if the last take() reached the end of the WAL. */
	get isAtEnd(): boolean {
		return this.#isAtEnd;
	}

	/** True if entries are buffered, such as those not yet known to be committed. */
	get hasMore(): boolean {
		return this.#waiting.length > 0;
	}

	/** `committed` is the store's applied index, which must be read before this call. Returns null if the WAL no longer has the next entry. */
	take(committed: number, bytesMax: number): LogColumns | null {
		this.#isAtEnd = false;
		// Uncommitted entries may push the buffer past `bytesMax`. Their total size is bounded by the limits in base/limits.ts.
		while (!this.#isLost && !this.#isAtEnd && (this.#bytes < bytesMax || this.#commit < this.#next)) {
			const steps = this.#source.next();
			if (typeof steps === 'string') {
				this.#isLost = steps === 'lost';
				this.#isAtEnd = steps === 'end';
				break;
			}
			for (const step of steps) {
				if (step.kind === 'batch') {
					this.#applyBatch(step.batch);
				}
			}
		}
		// Trust `committed` only at the end of the WAL: a later record may still replace a buffered entry with the committed version.
		// During a snapshot install, the store jumps ahead before the WAL drops its stale entries.
		const commit = this.#isAtEnd && !this.#isInstalling ? Math.max(committed, this.#commit) : this.#commit;
		const count = Math.min(this.#waiting.length, commit + 1 - this.#next);
		if (count <= 0) {
			return this.#isLost ? null : { first: this.#next, terms: [], kinds: [], payloads: [] };
		}
		const taken = this.#waiting.splice(0, count);
		const first = this.#next;
		this.#next = (first + count) as Index;
		this.#bytes -= bytesOf(taken);
		return { first, terms: taken.map(({ term }) => term), kinds: taken.map(({ kind }) => kind), payloads: taken.map(({ payload }) => payload) };
	}

	#applyBatch({ resetTo, truncateFrom, entries, hardState, mark }: LogBatch): void {
		if (resetTo !== null) {
			this.#isInstalling = false;
			this.#cutFrom(this.#next);
			// The log was reset to a snapshot. Any entries up to the snapshot's index that have not been returned yet are lost.
			this.#isLost ||= resetTo.index >= this.#next;
		}
		if (truncateFrom !== null) {
			this.#cutFrom(truncateFrom);
		}
		if (mark !== null) {
			this.#isInstalling = mark.index !== 0;
		}
		this.#commit = Math.max(this.#commit, hardState.commit);
		for (const [i, payload] of entries.payloads.entries()) {
			const index = entries.first + i;
			const expected = this.#next + this.#waiting.length;
			if (index === expected) {
				// Copy the payload, so that it does not keep a large WAL record in memory.
				this.#waiting.push({ term: entries.terms[i], kind: entries.kinds[i], payload: payload.slice() } as DecodedEntry);
				this.#bytes += payload.length;
			}
			this.#isLost ||= index > expected;
		}
	}

	#cutFrom(index: Index): void {
		const cut = this.#waiting.splice(Math.max(0, index - this.#next));
		this.#bytes -= bytesOf(cut);
		assert(this.#bytes >= 0, () => `negative buffered byte count ${this.#bytes}`);
	}
}

function bytesOf(entries: readonly DecodedEntry[]): number {
	return entries.reduce((total, { payload }) => total + payload.length, 0);
}
