/**
 * Bounds the memory that the results of one request can take. The store's size is no such bound, because values can be compressed. Once the budget is
 * exceeded, no more key-values are read. The request's writes still take effect, and its result is an outline (operations.ts).
 */

import { RESPONSE_BYTES_MAX } from '../../base/limits.ts';
import { BYTE_LIST_BATCH, type ByteList } from './byte-list.ts';
import type { KeyValueBytes } from './operations.ts';

/** A sort with a small limit, such as that of a lock, holds up to this much, even if its result is one key. */
const SORT_BYTES_MIN = 2 ** 20;

export class ResultBudget {
	#left: number;
	#keyValues = 0;

	constructor(bytesMax = RESPONSE_BYTES_MAX) {
		this.#left = bytesMax;
	}

	get isExceeded(): boolean {
		return this.#left < 0;
	}

	/** Exceeds the budget if these bytes do not fit beside the results. Otherwise they are not counted. */
	require(bytes: number): void {
		this.#left = bytes > Math.max(SORT_BYTES_MIN, this.#left) ? -1 : this.#left;
	}

	/** Counts a key-value of the results, and returns it. */
	count(kv: KeyValueBytes): KeyValueBytes {
		this.#left -= kv.length;
		this.#keyValues += 1;
		return kv;
	}

	/** Returns the key-values of one result. A transaction can have thousands of results, so even short ones are packed once the total is large. */
	finish(kvs: ByteList): Iterable<KeyValueBytes> {
		if (this.#keyValues > BYTE_LIST_BATCH) {
			kvs.pack();
		}
		return kvs.items;
	}
}
