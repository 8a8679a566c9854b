/** The gRPC transport, used in Node. */
import { etcdserverpb as pb } from '../../protocol/etcdpb/generated/messages.js';
import { Channel, type ChannelOptions } from './channel.ts';
import type { CallOptions, Connection } from './connection.ts';
import { identify, LearnedEndpoints, probe } from './learned-endpoints.ts';
import { GRPC, isLeaderless, RpcError } from './rpc-error.ts';
import type { Transport, TransportOptions } from './transport.ts';
import type { MemberListResponse, Method, Methods, WatchCreateRequest, WatchResponse } from './wire.ts';

type MemberListRequest = Methods['Cluster/MemberList']['request'];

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
	'Lease/LeaseTimeToLive': { request: pb.LeaseTimeToLiveRequest, response: pb.LeaseTimeToLiveResponse },
	'Cluster/MemberList': { request: pb.MemberListRequest, response: pb.MemberListResponse },
	'Maintenance/Status': { request: pb.StatusRequest, response: pb.StatusResponse },
};

export class GrpcTransport implements Transport {
	readonly #options: ChannelOptions;
	readonly #channel: Channel;
	readonly #learned: LearnedEndpoints | null;
	/** Null unless a member list is being processed. */
	#learning: Promise<void> | null = null;

	constructor(options: ChannelOptions, { learnsEndpoints = false } = {}) {
		this.#options = { ...options, admit: async (connection) => this.#learned?.admit(connection) };
		this.#channel = new Channel(this.#options);
		this.#learned = learnsEndpoints ? new LearnedEndpoints(this.#channel.endpoints, (endpoint) => this.#channel.connect(endpoint)) : null;
	}

	call<M extends Method>(method: M, request: Methods[M]['request'], options: TransportOptions): Promise<Methods[M]['response']> {
		return method === 'Cluster/MemberList' ? this.#listMembers(request as MemberListRequest, options) : send(this.#channel, method, request, options);
	}

	async callEach<M extends Method>(method: M, request: Methods[M]['request'], options: TransportOptions): Promise<Methods[M]['response'][]> {
		await this.#learning;
		const responses = this.#channel.endpoints.map(async (endpoint) => {
			const channel = new Channel({ ...this.#options, endpoints: [endpoint] });
			const response = await send(channel, method, request, options).catch(() => null);
			channel.close();
			return response === null ? [] : [response];
		});
		return (await Promise.all(responses)).flat();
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

	async #listMembers(request: MemberListRequest, options: TransportOptions): Promise<MemberListResponse> {
		// With `hasleader`, a partitioned member rejects the request at once.
		const check = request.linearizable ? { metadata: { hasleader: 'true' }, keepsEndpoint: true } : {};
		const response = await send(this.#channel, 'Cluster/MemberList', request, { ...options, ...check }).catch(async (error: unknown) => {
			if (request.linearizable && (isLeaderless(error) || isTimeout(error))) {
				await this.#moveToLeader();
			}
			throw error;
		});
		if (this.#learned !== null) {
			this.#learning ??= this.#learn(this.#learned, response).finally(() => {
				this.#learning = null;
			});
		}
		return response;
	}

	/** Moves to the first other endpoint that is found to have a leader. Without one, the current member remains the best source of serializable reads. */
	async #moveToLeader(): Promise<void> {
		const channel = this.#channel;
		const current = channel.endpoint;
		const connect = (endpoint: string): Connection => channel.connect(endpoint);
		const moveTo = async (connection: Connection): Promise<void> => {
			await this.#learned?.admit(connection);
			const header = await identify(connection, { hasleader: 'true' });
			const at = channel.endpoints.indexOf(connection.endpoint);
			if (header.member_id !== undefined && at >= 0 && channel.endpoint === current) {
				channel.use([...channel.endpoints.slice(at), ...channel.endpoints.slice(0, at)]);
			}
		};
		await Promise.all(channel.endpoints.filter((endpoint) => endpoint !== current).map((endpoint) => probe(endpoint, connect, moveTo)));
	}

	/** Also returns to a given endpoint once it serves again. It may have been given because it is the nearest. */
	async #learn(learned: LearnedEndpoints, response: MemberListResponse): Promise<void> {
		await learned.learn(response);
		const better = await learned.betterThan(this.#channel.endpoint);
		this.#channel.use(learned.startingAt(better ?? this.#channel.endpoint));
	}
}

/** A member that lags behind its leader reports a timeout itself. */
function isTimeout(error: unknown): boolean {
	return error instanceof RpcError && (error.code === GRPC.deadlineExceeded || error.message.startsWith('etcdserver: request timed out'));
}

async function send<M extends Method>(
	channel: Channel,
	method: M,
	request: Methods[M]['request'],
	options: CallOptions,
): Promise<Methods[M]['response']> {
	const codec = CODECS[method];
	const sent = codec.request.encode(request as never).finish();
	const response = method === 'Lease/LeaseKeepAlive' ? channel.keepAlive(sent, options) : channel.unary(`/etcdserverpb.${method}`, sent, options);
	return codec.response.decode(await response) as Methods[M]['response'];
}
