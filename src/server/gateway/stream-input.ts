/** Backpressure for the requests of a JSON stream or WebSocket: it is not read while a message waits for memory, or while responses pile up. */
import type { IncomingMessage } from 'node:http';
import { CODES, GRPC } from '../../base/error-codes.ts';
import { inputOf, type Pausable } from '../http/request-input.ts';
import type { GatewayCall } from './gateway-call.ts';

/** Called after each chunk, with the size of the incomplete message. Returns false if it has ended the call, because too many requests wait. */
export type ChunkRead = (chunk: Uint8Array, incompleteBytes: number) => boolean;

export function throttleStream(call: GatewayCall, request: IncomingMessage, source: Pausable, bytesMax: number): ChunkRead {
	const input = inputOf(request);
	return (chunk, bytes) => {
		input?.received(chunk.length);
		if (input?.hold({ bytes, bytesMax }, source) === false) {
			input.release();
			call.abort(GRPC.resourceExhausted, CODES.too_many_requests.text);
			return false;
		}
		if (call.hasManyUnsent) {
			source.pause();
			call.onceDrained(() => {
				if (input?.isWaiting !== true) {
					source.resume();
				}
			});
		}
		return true;
	};
}
