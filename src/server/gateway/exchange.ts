/** Types and helpers shared by the gateway's transports: a routed request, its size limits, and the delivery of streamed messages to a call. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import { GRPC } from '../../base/error-codes.ts';
import type { MemoryPools } from '../../protocol/interfaces/memory-pool.ts';
import type { RpcMethod, RpcServices } from '../../protocol/interfaces/rpc-engine.ts';
import { parametersOf } from '../http/router.ts';
import type { BytesEncoding } from './from-json.ts';
import type { GatewayCall } from './gateway-call.ts';
import type { JsonMessages } from './json-messages.ts';
import type { GatewayMethod } from './methods.ts';

export interface GatewayOptions {
	/** gRPC's size limit for one request message. */
	readonly messageBytesMax: number;
}

export interface GatewayPorts {
	readonly services: RpcServices;
	readonly pools: MemoryPools;
}

export interface Exchange {
	readonly request: IncomingMessage;
	readonly response: ServerResponse;
	readonly method: GatewayMethod;
	readonly handler: RpcMethod;
	readonly encoding: BytesEncoding;
	readonly pools: MemoryPools;
	readonly options: GatewayOptions;
}

const JSON_OVERHEAD_BYTES = 2 ** 16;

/** The size limit for a message as JSON. Base64 takes four characters per three bytes, and field names and punctuation add overhead. */
export function textBytesMax({ messageBytesMax }: GatewayOptions): number {
	return Math.ceil((messageBytesMax * 4) / 3) + JSON_OVERHEAD_BYTES;
}

/** Returns null if the URL names an unknown encoding. */
export function encodingOf(url: string): BytesEncoding | null {
	const encoding = (url.includes('?') ? parametersOf(url).get('encoding') : null) ?? 'base64';
	return encoding === 'base64' || encoding === 'utf8' ? encoding : null;
}

/** Appends `chunk` to `messages`, and passes every completed message to `call`. */
export function feed(call: GatewayCall, messages: JsonMessages, chunk: Buffer): void {
	for (const frame of messages.push(chunk)) {
		if (frame.kind === 'error') {
			call.abort(GRPC.invalidArgument, frame.text);
		} else {
			call.message(frame.text);
		}
		if (call.isOver) {
			return;
		}
	}
}
