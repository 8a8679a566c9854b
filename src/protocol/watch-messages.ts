/** The messages between API workers and watch workers. */

// ---- api -> watch

/** Assigned by the API worker and never reused in a process. The watch worker creates a stream when it first sees its ID. */
export type WatchStreamId = number;

/** Creates a watcher. The WatchResponse has `created` set. If creation failed, it also has `canceled` set. */
export interface WatchCreate {
	readonly kind: 'watch_create';
	readonly workerId: number;
	readonly stream: WatchStreamId;
	/** An int64. If it is 0, the watch worker assigns the next free ID. */
	readonly watchId: bigint;
	readonly key: Uint8Array;
	/** As in etcd's API: empty for a single key, and one zero byte for all keys from `key` on. */
	readonly rangeEnd: Uint8Array;
	/** If 0, the watch starts after revision `stamp`. A negative revision is rejected as compacted, as in etcd. */
	readonly startRevision: number;
	/** The API worker's current revision when the request arrived. */
	readonly stamp: number;
	/** If true, `stamp` applies even if the watch worker knows a later revision. */
	readonly hasWaited: boolean;
	readonly noPut: boolean;
	readonly noDelete: boolean;
	readonly prevKv: boolean;
	readonly fragment: boolean;
	readonly progressNotify: boolean;
}
export interface WatchCancel {
	readonly kind: 'watch_cancel';
	readonly workerId: number;
	readonly stream: WatchStreamId;
	readonly watchId: bigint;
}
/** Requests a progress notification for the stream's watchers. */
export interface WatchProgress {
	readonly kind: 'watch_progress';
	readonly workerId: number;
	readonly stream: WatchStreamId;
}
/** Flow-control credit: the connection of streams[i] has accepted bytes[i] bytes of responses. The watch worker may send that many more. */
export interface WatchAcked {
	readonly kind: 'watch_acked';
	readonly workerId: number;
	readonly streams: readonly WatchStreamId[];
	readonly bytes: readonly number[];
}
/** Requests the next page of the stream's oldest unfinished `watch_streamed` response. */
export interface WatchRead {
	readonly kind: 'watch_read';
	readonly workerId: number;
	readonly stream: WatchStreamId;
	/** True if the same response will be read again after its last page. */
	readonly isPreview: boolean;
}
/** The stream is closed. The API worker drops any responses still in flight. */
export interface WatchClose {
	readonly kind: 'watch_close';
	readonly workerId: number;
	readonly stream: WatchStreamId;
}

// ---- watch -> api

/** responses[i] is an encoded etcdserverpb.WatchResponse for all streams in streams[i]. Each stream's responses are in order. */
export interface WatchResponses {
	readonly kind: 'watch_responses';
	readonly streams: readonly (readonly WatchStreamId[])[];
	readonly responses: readonly Uint8Array[];
}

/** Announces consecutive responses of these sizes, which the API worker must read page by page, and in order. */
export interface WatchStreamed {
	readonly kind: 'watch_streamed';
	readonly stream: WatchStreamId;
	readonly sizes: readonly number[];
}

/** The reply to `watch_read`. An error code means that the response cannot be completed, so the API worker must end the stream. */
export interface WatchPage {
	readonly kind: 'watch_page';
	readonly stream: WatchStreamId;
	readonly code: number;
	/** The fields that precede the events. Empty except on the first page of a response. */
	readonly head: Uint8Array;
	readonly events: Uint8Array;
}
