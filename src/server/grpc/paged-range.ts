/**
 * Reads the range of a RangeStream call in pages (batches of keys). Each page uses a new read transaction, but all pages are read at the same
 * revision. Reading a page takes a few milliseconds at most, unless a value is very large.
 */

import { assert } from '../../base/assert.ts';
import { CODES } from '../../base/error-codes.ts';
import { KEY_VALUE_TAGS } from '../../protocol/etcdpb/kv-responses.ts';
import { PageWriter } from '../../protocol/etcdpb/page-writer.ts';
import type { MessagePage } from '../../protocol/interfaces/streamed-message.ts';
import type { Identity } from '../../state/auth/identity.ts';
import { isStillReadable } from '../../state/mvcc/compaction.ts';
import { LATEST } from '../../state/mvcc/latest-tree.ts';
import type { RangeOperation } from '../../state/mvcc/operations.ts';
import { beginRange } from '../../state/mvcc/range.ts';
import { PAGE_COST, RangeReader } from '../../state/mvcc/range-reader.ts';
import { readStoreState } from '../../state/mvcc/store-state.ts';
import type { ResponseSource } from './response-source.ts';
import { authorizerOf } from './response-source.ts';
import type { ServiceContext } from './service-context.ts';

/** The work limit for each page after the first, about 0.5 ms. It is low because other requests wait while a page is read. */
const LATER_PAGE_COST = 700;

/** Shared by all ranges on the thread. This is safe because `page()` fills and empties the writer in one synchronous call. */
const writer = new PageWriter();

/** The pieces are the encoded key-values. */
export interface Page extends Required<MessagePage> {
	readonly isLast: boolean;
}

export type RangePorts = Pick<ServiceContext, 'worker' | 'tables'>;

export class PagedRange {
	readonly #ports: RangePorts;
	readonly #operation: RangeOperation;
	readonly #authorize: ResponseSource['authorize'];
	#reading: RangeReader | null = null;
	#revision = 0;

	constructor(ports: RangePorts, operation: RangeOperation, identity: Identity) {
		this.#ports = ports;
		this.#operation = operation;
		this.#authorize = authorizerOf(ports, operation, identity);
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

	/** The memory of the rows that wait to be sorted. */
	get heldBytes(): number {
		return this.#reading?.heldBytes ?? 0;
	}

	get #opened(): RangeReader {
		assert(this.#reading !== null, 'range result accessed before the first page was read');
		return this.#reading;
	}

	/** Returns the next page or an error code. */
	page(): Page | number {
		return this.#ports.worker.reader.read((view) => {
			const refusal = this.#authorize(view);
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
			const costMax = this.#reading.cost === 0 ? PAGE_COST : LATER_PAGE_COST;
			const isLast = this.#reading.step(view, costMax, (kv) => writer.field(KEY_VALUE_TAGS.range, kv));
			return { ...writer.take(), isLast };
		});
	}

	/** Drops the rows of a sort. The next page is the first one again. */
	rewind(): void {
		this.#reading = null;
	}
}
