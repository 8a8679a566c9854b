/**
 * Holds history records that are applied but not yet committed to LMDB. Its first revision directly follows the last revision in LMDB.
 * The records are copied into reused memory. Keeping their own buffers until the LMDB commit would cause frequent full garbage collections.
 */
import { assert } from '../../base/assert.ts';
import { type EventBytes, EventMemory } from './event-memory.ts';

export class RecentHistory {
	/** The first revision held, or infinity if no records are held. */
	first = Number.POSITIVE_INFINITY;
	readonly #memory = new EventMemory();
	#revisions: (readonly EventBytes[])[] = [];

	/** Appends the records of consecutive revisions, starting at `from`. */
	add(from: number, revisions: readonly (readonly Uint8Array[])[]): void {
		this.first = Math.min(this.first, from);
		assert(
			from === this.first + this.#revisions.length,
			() => `revision ${from} does not follow the ${this.#revisions.length} revisions starting at ${this.first}`,
		);
		for (const records of revisions) {
			this.#revisions.push(records.map((record) => this.#memory.keep(record)));
		}
	}

	/** Called when all records have been committed to LMDB. */
	clear(): void {
		this.first = Number.POSITIVE_INFINITY;
		this.#revisions = [];
		this.#memory.free();
	}

	/** The result is valid until `clear` is called. */
	get(main: number, sub: number): Uint8Array | null {
		const record = this.#revisions[main - this.first]?.[sub];
		return record === undefined ? null : record.bytes.subarray(record.lo, record.hi);
	}
}
