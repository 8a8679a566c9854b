/**
 * The transport-independent interface between the gRPC services (src/server/grpc) and the HTTP/2 layer. Messages are raw bytes in both directions.
 * Implemented by http2/rpc-engine.ts, on quorate's own HTTP/2 framing.
 */

import type { CallMeter } from '../../base/call-meter.ts';
import type { StreamedMessage } from './streamed-message.ts';

/** Information about the client, common to unary and streaming calls. */
export interface RpcPeer {
	/** Returns the request header with this lowercase name, or null. */
	metadata(name: string): string | null;
	/** Identifies the connection. For fair scheduling, calls with the same object count as one client. */
	readonly connection: object;
	/** The client's address without the port, or empty for a Unix socket. */
	readonly remoteAddress: string;
	/** The client certificate's common name, if --client-cert-auth verified it. Always null for calls through the JSON gateway (CVE-2018-16886). */
	readonly certificateName: string | null;
}

/** A unary call. Call either succeed() or fail() exactly once, at any time. Both do nothing if the client has gone away. */
export interface RpcCall extends RpcPeer {
	/** `more` holds further non-empty parts of the response, so that a large value need not be copied. */
	succeed(response: Uint8Array, ...more: readonly Uint8Array[]): void;
	/** Sends a response page by page. `isOver` may be true from here on: the message learns of a cancellation through its `close`. */
	succeedStreamed(message: StreamedMessage): void;
	/** Must be called before succeed(). `done` runs once the response's buffers are no longer needed. */
	onSent(done: () => void): void;
	/** Sets the listener for a cancellation, a closed connection or a missed deadline. Not all transports support this. */
	onCanceled?(listener: () => void): void;
	/** Excludes a transaction without writes from the write latency. */
	markReadOnly?(): void;
	fail(status: number, message: string): void;
	/** True if the client has canceled or the deadline has passed. Long-running work can then stop. */
	readonly isOver: boolean;
	/** True if the connection has not drained earlier responses. Further responses should wait (backpressure). */
	readonly isBackedUp: boolean;
}

/** A client-streaming, server-streaming or bidirectional call. */
export interface RpcStream extends RpcPeer {
	/**
	 * Takes ownership of `message`. Returns false if the client is not keeping up, in which case the caller should wait for `drained`. Invariant: after
	 * send() returns false, `drained` is always called once the client resumes reading, even if more messages are sent in between.
	 */
	send(message: Uint8Array): boolean;
	/** Like `send`, for a message that is read page by page. Later messages and the end of the call wait behind it. If it fails, `canceled` follows. */
	sendStreamed(message: StreamedMessage): boolean;
	/** As in RpcCall. */
	readonly isBackedUp: boolean;
	/** The last `unsent` bytes passed to send() are still in use. Earlier bytes may be overwritten, but only if this property is present. */
	readonly response?: { readonly unsent: number } | undefined;
	/** Ends the call with status 0 or an error, after the messages already sent. */
	end(status: number, message: string): void;
}

/** The events that a service receives for a stream. None is delivered after `end` or `canceled`. */
export interface RpcStreamEvents {
	message(bytes: Uint8Array): void;
	/** The client has sent its last message. */
	halfClosed(): void;
	/** Sending may resume after `send` returned false. */
	drained(): void;
	/** The client has gone away, or the deadline has passed. */
	canceled(): void;
}

/** The result of authenticating a caller from its headers, before memory is reserved for a large request. */
export type EarlyVerdict =
	/** This includes every caller while auth is disabled. */
	| { readonly kind: 'authenticated' }
	/** The request must be read all the same, because the method is open to all, or responds to each message of a stream. */
	| { readonly kind: 'unauthenticated' }
	/** `refuse` audits the refusal, and returns the error for the client. */
	| { readonly kind: 'refused'; refuse(): { readonly grpc: number; readonly text: string } };

interface Authenticating {
	/** Usually calls `done` at once. The gRPC proxy knows no users, so its methods lack this function. */
	readonly authenticate?: (peer: RpcPeer, done: (verdict: EarlyVerdict) => void) => void;
}

export interface UnaryMethod extends Authenticating {
	readonly shape: 'unary';
	/** The transport records each call here. */
	readonly meter?: CallMeter;
	/** The request buffer is never reused, so the handler may retain it. The handler must not throw. */
	handle(request: Uint8Array, call: RpcCall): void;
}

export interface StreamMethod extends Authenticating {
	readonly shape: 'stream';
	readonly meter?: CallMeter;
	/** The estimated processing time per incoming message, used to throttle a client that sends many. If absent, the time is negligible. */
	readonly messageMilliseconds?: number;
	open(stream: RpcStream): RpcStreamEvents;
}

export type RpcMethod = UnaryMethod | StreamMethod;

/** `/package.Service/Method` -> method. */
export interface RpcServices {
	/** Returns the method, or the message for an `unimplemented` error. */
	find(path: string): RpcMethod | string;
}
