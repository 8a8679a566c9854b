/** Backpressure for large HTTP/1.1 responses in flight, counted per client address. Implemented by server/transport/limits/large-responses.ts. */

/** The HTTP response or WebSocket that carries the data. */
export interface ResponseSink {
	once(event: 'close', listener: () => void): unknown;
}

/** Tracks the large responses in flight to one connection's client address. */
export interface ResponseLoad {
	/** True if too many bytes are in flight to this address. Further large responses should wait. */
	readonly isFull: boolean;
	/** Counts the bytes of a response that is still being read from the store. */
	readonly changeTotal: ChangeResponseBytes;
	/** Counts `bytes` as in flight until `sink` closes. */
	track(bytes: number, sink: ResponseSink): void;
}

/** Adds `bytes`, which may be negative, to the member's large responses. Returns false if their total then exceeds the memory budget. */
export type ChangeResponseBytes = (bytes: number) => boolean;
