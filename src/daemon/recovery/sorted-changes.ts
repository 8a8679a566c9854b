/** The changes to one tree, sorted by key. They are kept in chunks, so that an insertion moves only the rest of one chunk. */
import { compareBytes } from '../../base/bytes.ts';
import { partitionPoint } from '../../base/partition-point.ts';

export interface Change {
	readonly key: Uint8Array;
	/** Null if the key was removed. */
	readonly value: Uint8Array | null;
}

const CHUNK_LENGTH_MAX = 512;

export class SortedChanges {
	/** There is always a chunk. It is empty only before the first change. */
	readonly #chunks: Change[][] = [[]];

	get(key: Uint8Array): Change | undefined {
		const { chunk, offset } = this.#lowerBound(key);
		const change = this.#chunks[chunk]?.[offset];
		return change !== undefined && compareBytes(change.key, key) === 0 ? change : undefined;
	}

	set(change: Change): void {
		const { chunk, offset } = this.#lowerBound(change.key);
		const changes = this.#chunks[chunk] as Change[];
		const found = changes[offset];
		if (found !== undefined && compareBytes(found.key, change.key) === 0) {
			changes[offset] = change;
			return;
		}
		changes.splice(offset, 0, change);
		if (changes.length > CHUNK_LENGTH_MAX) {
			this.#chunks.splice(chunk + 1, 0, changes.splice(CHUNK_LENGTH_MAX / 2));
		}
	}

	/** Yields the changes in [lo, hi). A null `hi` means no upper bound. Do not call `set` before the iteration has ended. */
	*ascending(lo: Uint8Array, hi: Uint8Array | null): Generator<Change, undefined> {
		const start = this.#lowerBound(lo);
		for (let chunk = start.chunk; chunk < this.#chunks.length; chunk++) {
			const changes = this.#chunks[chunk] as Change[];
			for (let offset = chunk === start.chunk ? start.offset : 0; offset < changes.length; offset++) {
				const change = changes[offset] as Change;
				if (hi !== null && compareBytes(change.key, hi) >= 0) {
					return;
				}
				yield change;
			}
		}
	}

	/** Yields the same changes as `ascending`, in reverse order. */
	*descending(lo: Uint8Array, hi: Uint8Array | null): Generator<Change, undefined> {
		const end = hi === null ? null : this.#lowerBound(hi);
		for (let chunk = end?.chunk ?? this.#chunks.length - 1; chunk >= 0; chunk--) {
			const changes = this.#chunks[chunk] as Change[];
			for (let offset = (chunk === end?.chunk ? end.offset : changes.length) - 1; offset >= 0; offset--) {
				const change = changes[offset] as Change;
				if (compareBytes(change.key, lo) < 0) {
					return;
				}
				yield change;
			}
		}
	}

	/** Returns the position of the first change whose key is not less than `key`, or the end of the last chunk if there is none. */
	#lowerBound(key: Uint8Array): { readonly chunk: number; readonly offset: number } {
		const isBefore = (change: Change | undefined): boolean => compareBytes((change as Change).key, key) < 0;
		const chunk = partitionPoint(0, this.#chunks.length - 1, (at) => isBefore(this.#chunks[at]?.at(-1)));
		const changes = this.#chunks[chunk] as Change[];
		return { chunk, offset: partitionPoint(0, changes.length, (at) => isBefore(changes[at])) };
	}
}
