/** How the store hands a write with a large result over to an API worker, which then reads the key-values from the history. */
import type { RequestId } from '../base/brand.ts';
import type { Outline } from '../state/mvcc/operations.ts';

/**
 * A code in `settled`: the write was executed and committed to LMDB, and the response is a WriteOutline as JSON. The callback of the proposal must
 * read the history or pin its revision before it returns.
 */
export const RESPONSE_OUTLINED = -2;

export interface WriteOutline extends Outline {
	/** The term of the write's log entry. */
	readonly term: number;
}

/** Until it receives this message, the store keeps the history that an outline refers to. */
export interface OutlineReceived {
	readonly kind: 'outline_received';
	readonly requestId: RequestId;
}
