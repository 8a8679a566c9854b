/**
 * Adapts a unary method that may block indefinitely, such as Lock. The method is implemented as a stream, because only stream handlers are notified
 * of cancellation. On the wire it is an ordinary unary call.
 */

import { EMPTY_BYTES } from '../../base/bytes.ts';
import { GRPC } from '../../base/error-codes.ts';
import type { ClientCall } from '../../protocol/interfaces/proposal-done.ts';
import type { RpcStream, RpcStreamEvents } from '../../protocol/interfaces/rpc-engine.ts';
import type { Caller, ServedStream } from '../auth/gate.ts';
import { decodeFor } from './service-context.ts';
import type { RequestType } from './unary-method.ts';

/** Call exactly one of these methods, once. */
export interface LongCall extends ClientCall {
	succeed(response: Uint8Array): void;
	fail(status: number, message: string): void;
}

/** Returns a function that is called if the client cancels the call before the response is sent. */
export type HandleLong<Request> = (request: Request, call: LongCall, caller: Caller) => () => void;

export function longMethod<Request>(type: RequestType<Request>, handle: HandleLong<Request>): ServedStream {
	return { shape: 'stream', open: (stream, caller) => openLong(stream, caller, type, handle) };
}

function openLong<Request>(stream: RpcStream, caller: Caller, type: RequestType<Request>, handle: HandleLong<Request>): RpcStreamEvents {
	let request: Uint8Array | null = null;
	let abandon: (() => void) | null = null;
	let isCanceled = false;
	const call: LongCall = {
		get isOver(): boolean {
			return isCanceled;
		},
		succeed: (response) => {
			caller.audit(request ?? EMPTY_BYTES, '');
			stream.send(response);
			stream.end(GRPC.ok, '');
		},
		fail: (status, message) => {
			caller.audit(request ?? EMPTY_BYTES, message);
			stream.end(status, message);
		},
	};
	return {
		message: (bytes) => {
			if (request === null) {
				request = bytes;
			} else {
				stream.end(GRPC.internal, 'cardinality violation: received multiple request messages for a unary method');
			}
		},
		halfClosed: () => {
			if (request === null) {
				stream.end(GRPC.internal, 'cardinality violation: received no request message from non-client-streaming RPC');
			} else {
				const bytes = request;
				const parsed = decodeFor(call, () => type.decode(bytes));
				abandon = parsed === null ? null : handle(parsed, call, caller);
			}
		},
		drained: () => {},
		canceled: () => {
			isCanceled = true;
			abandon?.();
		},
	};
}
