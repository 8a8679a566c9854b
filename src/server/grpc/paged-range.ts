/**
 * Reads a range in pages (batches of keys) on an API worker. Each page uses a new read transaction, but all pages are read at the same revision. The
 * caller can pin that revision to protect it from compaction. Reading a page takes a few milliseconds at most, unless a value is very large.
 */

import { assert } from '../../base/assert.ts';
import { CODES } from '../../base/error-codes.ts';
import { RangePartWriter } from '../../protocol/etcdpb/range-part.ts';
import { checkRange } from '../../state/auth/check.ts';
import type { Identity } from '../../state/auth/identity.ts';
import { isStillReadable } from '../../state/mvcc/compaction.ts';
import { LATEST } from '../../state/mvcc/latest-tree.ts';
import type { RangeOperation } from '../../state/mvcc/operations.ts';
import { beginRange } from '../../state/mvcc/range.ts';
import { PAGE_COST, RangeReader } from '../../state/mvcc/range-reader.ts';
import { readStoreState } from '../../state/mvcc/store-state.ts';
import type { ServiceContext } from './service-context.ts';

/** The work limit for each page after the first, about 0.5 ms. It is low because other requests wait while a page is read. */
const LATER_PAGE_COST = 700;

/** A large range up to this size continues while other responses exhaust the memory budget. The limits on long reads bound their number. */
const UNREFUSED_BYTES = 4 * 2 ** 20;

/** Rows that wait to be sorted count several times, because each thread keeps them as garbage for a while after their range has ended. */
const SORTED_WEIGHT = 3;

/** Shared by all ranges on the thread. This is safe because `page()` fills and empties the writer in one synchronous call. */
const writer = new RangePartWriter();

export interface Page {
	/** The encoded key-values. */
	readonly pieces: readonly Uint8Array[];
	readonly isLast: boolean;
}

export type RangePorts = Pick<ServiceContext, 'worker' | 'tables' | 'changeResponseBytes'>;

export class PagedRange {
	readonly #ports: RangePorts;
	readonly #operation: RangeOperation;
	readonly #identity: Identity;
	#reading: RangeReader | null = null;
	#revision = 0;
	/** The bytes that this range has added to the member's large responses. */
	#charged = 0;
	#release: (() => void) | null = null;

	constructor(ports: RangePorts, operation: RangeOperation, identity: Identity) {
		this.#ports = ports;
		this.#operation = operation;
		this.#identity = identity;
	}

	/** The store's revision when the first page was read, regardless of the requested revision. */
	get revision(): number {
		return this.#revision;
	}

	get count(): number {
		return this.#opened.count;
	}

	get more(): boolean {
		return this.#opened.more;
	}

	/** The work done so far, in the cost units of `RangeReader`. */
	get cost(): number {
		return this.#reading?.cost ?? 0;
	}

	get #opened(): RangeReader {
		assert(this.#reading !== null, 'range result accessed before the first page was read');
		return this.#reading;
	}

	/**
	 * Returns the next page or an error code. A later page fails with `compacted` if a compaction ran before the pin took effect. `keptBytes` is the
	 * size of the earlier pages that the caller still holds. They count against the memory budget until `release`, as do rows that wait to be sorted.
	 */
	page(keptBytes = 0): Page | number {
		if (this.#reading !== null && !this.#charge(keptBytes + SORTED_WEIGHT * this.#reading.heldBytes)) {
			return CODES.over_memory_budget.code;
		}
		return this.#ports.worker.reader.read((view) => {
			// Check permissions in each page's read transaction, so that revoking a permission stops the read.
			const refusal = checkRange(this.#ports.tables.of(view), this.#identity, this.#operation);
			if (refusal !== CODES.ok.code) {
				return refusal;
			}
			const state = readStoreState(view);
			if (this.#reading === null) {
				const reading = beginRange(this.#operation, state, LATEST, this.#ports.worker.keyCounts);
				if (!(reading instanceof RangeReader)) {
					return reading.code;
				}
				this.#reading = reading;
				this.#revision = state.revision;
			} else if (!isStillReadable(state, this.#reading.revision)) {
				return CODES.compacted.code;
			}
			const isLast = this.#reading.step(view, this.cost === 0 ? PAGE_COST : LATER_PAGE_COST, writer.add);
			return { pieces: writer.take(), isLast };
		});
	}

	/** Pins the revision, so that compaction does not delete the records that have not been read yet. */
	pin(): void {
		this.#release ??= this.#ports.worker.pinRevision(this.#opened.revision);
	}

	/** Unpins the revision. Must be called when the range is finished or canceled. */
	release(): void {
		this.#release?.();
		this.#release = null;
		this.#charge(0);
	}

	/** Returns false if the range has grown beyond UNREFUSED_BYTES, and the budget is exceeded. */
	#charge(bytes: number): boolean {
		const more = bytes - this.#charged;
		this.#charged = bytes;
		return more === 0 || (this.#ports.changeResponseBytes?.(more) ?? true) || more < 0 || bytes <= UNREFUSED_BYTES;
	}
}
