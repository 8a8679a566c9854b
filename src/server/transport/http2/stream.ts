/** The common interface of HTTP/2 streams, which carry either a gRPC call (http2/call.ts) or any other request (http2/exchange.ts). */
import type { TimedCall } from './call-ledger.ts';
import type { ResponseLink } from './response.ts';

/** The output of a stream, written frame by frame. */
export interface StreamResponse {
	readonly streamId: number;
	/** The stream's send window. It can be negative after the client has reduced its initial window size. */
	window: number;
	/** True while the stream is queued in the outbox. */
	isQueued: boolean;
	/** Unsent bytes. */
	readonly bytes: number;
	/** True once everything has been framed, including END_STREAM. */
	readonly isFinished: boolean;
	write(link: ResponseLink): void;
}

export interface H2Stream extends TimedCall {
	readonly streamId: number;
	readonly response: StreamResponse;
	readonly receiveWindow: { take(bytes: number): boolean };
	/** True once the client has sent END_STREAM. */
	readonly isRequestRead: boolean;
	/** True while the response holds a page of a streamed message, which is written in separate time slices (flush-scheduler.ts). */
	readonly isHeavy: boolean;
	/** True for a unary gRPC call that has no response yet. */
	readonly isPendingUnary: boolean;
	/** The number of complete messages received. If it is 0, a reset by the client counts toward the Rapid Reset limit (CVE-2023-44487). */
	readonly messages: number;
	/** Receives bytes[lo, hi), which must not be modified afterward. Returns false if the body does not match content-length. */
	receive(bytes: Uint8Array, lo: number, hi: number, isEnd: boolean): boolean;
	/** Called after part of the buffered response has been written. */
	written(): void;
	/** Drops the unsent output, and ends the stream with an error. */
	evict(): void;
	/** Called on server shutdown. Ends the stream if the client is keeping it open for further requests. */
	stop(): void;
	/** Called when either side resets the stream or the connection closes. */
	cancel(): void;
	/** Releases the stream's resources. No further events follow. */
	closed(): void;
}
