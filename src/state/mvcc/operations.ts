/**
 * Types of the keyspace operations and their results, with the same fields as in etcd. protocol/etcdpb/kv-codec.ts decodes the operations. Validation
 * and execution must both tolerate out-of-range numbers from the client. Byte fields may be views into a larger buffer.
 */
import { EMPTY_BYTES } from '../../base/bytes.ts';

export interface PutOperation {
	readonly kind: 'put';
	readonly key: Uint8Array;
	readonly value: Uint8Array;
	/** 0 means no lease. */
	readonly lease: bigint;
	readonly prevKv: boolean;
	readonly ignoreValue: boolean;
	readonly ignoreLease: boolean;
}

export interface DeleteRangeOperation {
	readonly kind: 'delete_range';
	readonly key: Uint8Array;
	readonly rangeEnd: Uint8Array;
	readonly prevKv: boolean;
}

export const SORT_ORDER = { none: 0, ascend: 1, descend: 2 } as const;
export const SORT_TARGET = { key: 0, version: 1, create: 2, mod: 3, value: 4 } as const;

export interface RangeOperation {
	readonly kind: 'range';
	readonly key: Uint8Array;
	readonly rangeEnd: Uint8Array;
	/** 0 or less means no limit. */
	readonly limit: number;
	/** 0 or less means the current revision. */
	readonly revision: number;
	/** A SORT_ORDER and a SORT_TARGET. Unknown values are rejected. */
	readonly sortOrder: number;
	readonly sortTarget: number;
	/** Lets the API worker read the local state without a ReadIndex round. */
	readonly serializable: boolean;
	readonly keysOnly: boolean;
	readonly countOnly: boolean;
	/** Inclusive bounds. 0 means unbounded. */
	readonly minModRevision: number;
	readonly maxModRevision: number;
	readonly minCreateRevision: number;
	readonly maxCreateRevision: number;
}

export const COMPARE_RESULT = { equal: 0, greater: 1, less: 2, notEqual: 3 } as const;
export const COMPARE_TARGET = { version: 0, create: 1, mod: 2, value: 3, lease: 4 } as const;

export interface Compare {
	/** A COMPARE_RESULT. An unknown value evaluates to true, as in etcd. */
	readonly result: number;
	/** A COMPARE_TARGET. An unknown value compares as equal, as in etcd. */
	readonly target: number;
	readonly key: Uint8Array;
	readonly rangeEnd: Uint8Array;
	/** The operand for the version, create and mod targets. It is 0 if the request omitted the operand that matches `target`. */
	readonly number: number;
	/** The operand for the value target. */
	readonly value: Uint8Array;
	/** The operand for the lease target. */
	readonly lease: bigint;
}

/** A RequestOp with no request set. It is rejected. */
export interface UnsetOperation {
	readonly kind: 'unset';
}

export interface TxnOperation {
	readonly kind: 'txn';
	readonly compares: readonly Compare[];
	readonly success: readonly Operation[];
	readonly failure: readonly Operation[];
}

export interface CompactOperation {
	readonly kind: 'compact';
	readonly revision: number;
	/** Delays the response until the old versions have been deleted from this member's store. */
	readonly physical: boolean;
}

/** An operation inside a txn. */
export type Operation = PutOperation | DeleteRangeOperation | RangeOperation | TxnOperation | UnsetOperation;

/** A marshaled mvccpb.KeyValue, as stored. */
export type KeyValueBytes = Uint8Array;

export interface PutResult {
	readonly kind: 'put';
	readonly revision: number;
	readonly prevKv: KeyValueBytes | null;
}

export interface DeleteRangeResult {
	readonly kind: 'delete_range';
	readonly revision: number;
	readonly deleted: number;
	readonly prevKvs: Iterable<KeyValueBytes>;
}

export interface RangeResult {
	readonly kind: 'range';
	/** The store revision at the time of the read, not the requested revision. */
	readonly revision: number;
	readonly kvs: Iterable<KeyValueBytes>;
	readonly more: boolean;
	/** Number of live keys in the range, regardless of limit and filters. */
	readonly count: number;
}

export interface TxnResult {
	readonly kind: 'txn';
	readonly revision: number;
	readonly succeeded: boolean;
	readonly results: readonly OperationResult[];
}

export type OperationResult = PutResult | DeleteRangeResult | RangeResult | TxnResult;

/** A result without the parts that can be read from the history later: its key-values, and the counts of its ranges. */
export type ResultOutline =
	| Pick<PutResult | RangeResult, 'kind' | 'revision'>
	| Omit<DeleteRangeResult, 'prevKvs'>
	| (Omit<TxnResult, 'results'> & { readonly results: readonly ResultOutline[] });

/** The result of a request that was executed, but whose key-values were not read. */
export interface Outline {
	readonly kind: 'outline';
	/** The store revision before the request. */
	readonly baseRevision: number;
	readonly result: ResultOutline;
}

/** An expected rejection, with a code from base/error-codes.ts. Nothing was changed. */
export interface Refusal {
	readonly kind: 'refusal';
	readonly code: number;
}

export function refuse(code: number): Refusal {
	return { kind: 'refusal', code };
}

export function rangeOf(key: Uint8Array, rangeEnd: Uint8Array = EMPTY_BYTES): RangeOperation {
	return {
		kind: 'range',
		key,
		rangeEnd,
		limit: 0,
		revision: 0,
		sortOrder: SORT_ORDER.none,
		sortTarget: SORT_TARGET.key,
		serializable: false,
		keysOnly: false,
		countOnly: false,
		minModRevision: 0,
		maxModRevision: 0,
		minCreateRevision: 0,
		maxCreateRevision: 0,
	};
}
