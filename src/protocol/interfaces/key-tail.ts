/** The JSON types for the dashboard's live view of changes under a prefix. Produced by server/dashboard/key-tail.ts. */

export interface TailRow {
	readonly type: 'put' | 'delete';
	/** The first bytes of the key, in base64. `keyBytes` is its full length. */
	readonly key: string;
	readonly keyBytes: number;
	readonly revision: number;
	/** Truncated and encoded like the key. A deletion has no value. */
	readonly value: string;
	readonly valueBytes: number;
}

export interface TailBatch {
	/** In revision order. */
	readonly rows: readonly TailRow[];
	/** The revision from which a client can resume. Every change up to it has been sent or reported as a gap. 0 if not known yet. */
	readonly revision: number;
	/** True if an unknown number of changes were skipped, because there were too many or they were compacted. */
	readonly hasGap: boolean;
	/** Why the stream has ended, or empty if it continues. */
	readonly problem: string;
}
