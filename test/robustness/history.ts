/**
 * The record of a robustness run, as plain data: the clients' requests with their times and outcomes, and all responses that watchers received.
 * traffic/ writes it, and it is the only input of validators/. All times are in milliseconds from the same clock.
 */

export interface Kv {
	readonly key: string;
	readonly value: string;
	readonly create: number;
	readonly mod: number;
	readonly version: number;
}

/** A single key if `rangeEnd` is empty, and otherwise the range [key, rangeEnd). A `rangeEnd` of ALL_AFTER means all keys from `key` on. */
export interface Span {
	readonly key: string;
	readonly rangeEnd: string;
}

export const ALL_AFTER = '\0';

export interface PutRequest {
	readonly kind: 'put';
	readonly key: string;
	/** Unique within a run, so that a value identifies its request wherever it appears. */
	readonly value: string;
}

export interface DeleteRequest extends Span {
	readonly kind: 'delete';
}

export interface RangeRequest extends Span {
	readonly kind: 'range';
	/** 0 means the newest revision. */
	readonly revision: number;
	/** 0 means no limit. */
	readonly limit: number;
	readonly serializable: boolean;
}

/** Succeeds if the key's mod revision equals `mod`. If `mod` is 0, the key must not exist. */
export interface Compare {
	readonly key: string;
	readonly mod: number;
}

/** No two operations in one branch touch the same key. */
export interface TxnRequest {
	readonly kind: 'txn';
	readonly compare: readonly Compare[];
	readonly success: readonly (PutRequest | DeleteRequest | RangeRequest)[];
	readonly failure: readonly (PutRequest | DeleteRequest | RangeRequest)[];
}

export interface CompactRequest {
	readonly kind: 'compact';
	readonly revision: number;
}

export type KvRequest = PutRequest | DeleteRequest | RangeRequest | TxnRequest | CompactRequest;

export type KvResult =
	| { readonly kind: 'put' | 'compact' }
	| { readonly kind: 'delete'; readonly deleted: number }
	| { readonly kind: 'range'; readonly kvs: readonly Kv[]; readonly count: number; readonly more: boolean }
	| { readonly kind: 'txn'; readonly succeeded: boolean; readonly results: readonly KvResult[] };

/** `ok` means that the request was applied, and `refused` that it was not. An `unknown` request may have been applied, or may still be. */
export type Outcome =
	{ readonly kind: 'ok'; readonly revision: number; readonly result: KvResult } | { readonly kind: 'refused' | 'unknown'; readonly message: string };

export interface Operation {
	readonly client: string;
	readonly member: string;
	readonly request: KvRequest;
	readonly invoked: number;
	/** The time at which the client learned the outcome or, for an unknown outcome, gave up. */
	readonly returned: number;
	readonly outcome: Outcome;
}

export interface WatchRequest extends Span {
	/** 0 starts the watch after the current revision. */
	readonly startRevision: number;
	readonly prevKv: boolean;
	readonly noPut: boolean;
	readonly noDelete: boolean;
	readonly fragment: boolean;
	readonly progressNotify: boolean;
}

export interface WatchedEvent {
	readonly kind: 'put' | 'delete';
	/** For a delete, only the key and the mod revision are set. */
	readonly kv: Kv;
	readonly previous: Kv | null;
}

/** One response to a watcher, as it was received. */
export interface WatchResponse {
	readonly at: number;
	/**
	 * A `progress` response is for either this watcher or its whole stream. A `canceled` response has a `compactRevision` if a compaction caused it.
	 */
	readonly kind: 'created' | 'events' | 'progress' | 'canceled';
	readonly revision: number;
	readonly compactRevision: number;
	readonly isFragment: boolean;
	readonly events: readonly WatchedEvent[];
}

/** One creation of a watcher on a stream to one member. A watcher that reconnects after its stream has ended has several sessions, in order. */
export interface WatchSession {
	/** The watcher's name. Sessions share a name only if each resumes where the previous one ended. */
	readonly watcher: string;
	readonly member: string;
	readonly request: WatchRequest;
	readonly responses: readonly WatchResponse[];
}

export interface History {
	readonly operations: readonly Operation[];
	readonly sessions: readonly WatchSession[];
}

export function isIn(span: Span, key: string): boolean {
	if (span.rangeEnd === '') {
		return key === span.key;
	}
	return key >= span.key && (span.rangeEnd === ALL_AFTER || key < span.rangeEnd);
}

export function writesOf(request: KvRequest, succeeded: boolean): readonly (PutRequest | DeleteRequest)[] {
	switch (request.kind) {
		case 'put':
		case 'delete':
			return [request];
		case 'txn':
			return (succeeded ? request.success : request.failure).filter((each) => each.kind !== 'range');
		default:
			return [];
	}
}
