/** The gRPC transport, used in Node. */
import { etcdserverpb as pb } from '../../protocol/etcdpb/generated/messages.js';
import { Channel, type ChannelOptions } from './channel.ts';
import { GRPC, RpcError } from './rpc-error.ts';
import type { Transport, TransportOptions } from './transport.ts';
import type { Method, Methods, WatchCreateRequest, WatchResponse } from './wire.ts';

/** A loose type for the generated protobuf codecs. Their own types require Long for 64-bit fields, although numbers and strings also work. */
interface Codec {
	readonly request: { encode(message: never): { finish(): Uint8Array } };
	readonly response: { decode(bytes: Uint8Array): unknown; getTypeUrl(prefix?: string): string };
}

export const CODECS: Readonly<Record<Method, Codec>> = {
	'KV/Range': { request: pb.RangeRequest, response: pb.RangeResponse },
	'KV/Put': { request: pb.PutRequest, response: pb.PutResponse },
	'KV/DeleteRange': { request: pb.DeleteRangeRequest, response: pb.DeleteRangeResponse },
	'KV/Txn': { request: pb.TxnRequest, response: pb.TxnResponse },
	'KV/Compact': { request: pb.CompactionRequest, response: pb.CompactionResponse },
	'Lease/LeaseGrant': { request: pb.LeaseGrantRequest, response: pb.LeaseGrantResponse },
	'Lease/LeaseRevoke': { request: pb.LeaseRevokeRequest, response: pb.LeaseRevokeResponse },
	'Lease/LeaseKeepAlive': { request: pb.LeaseKeepAliveRequest, response: pb.LeaseKeepAliveResponse },
};

export class GrpcTransport implements Transport {
	readonly #channel: Channel;

	constructor(options: ChannelOptions) {
		this.#channel = new Channel(options);
	}

	async call<M extends Method>(method: M, request: Methods[M]['request'], options: TransportOptions): Promise<Methods[M]['response']> {
		const codec = CODECS[method];
		const sent = codec.request.encode(request as never).finish();
		const response =
			method === 'Lease/LeaseKeepAlive' ? this.#channel.keepAlive(sent, options) : this.#channel.unary(`/etcdserverpb.${method}`, sent, options);
		return codec.response.decode(await response) as Methods[M]['response'];
	}

	async *watch(request: WatchCreateRequest, signal: AbortSignal): AsyncGenerator<WatchResponse, void, undefined> {
		// `hasleader` makes a member end the watch when it loses its leader. Otherwise a partition would silently stall the watch.
		const call = await this.#channel.stream('/etcdserverpb.Watch/Watch', { signal, metadata: { hasleader: 'true' } });
		call.write(pb.WatchRequest.encode({ create_request: request } as never).finish());
		for await (const message of call.messages) {
			const response = pb.WatchResponse.decode(message) as WatchResponse;
			if (response.canceled && (await this.#channel.renewLogin(response.cancel_reason))) {
				throw new RpcError(GRPC.unauthenticated, response.cancel_reason ?? '');
			}
			yield response;
		}
	}

	close(): void {
		this.#channel.close();
	}
}
