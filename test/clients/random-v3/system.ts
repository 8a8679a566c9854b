/**
 * A gRPC client for either system under comparison. It sends a request from requests.ts, and returns the response as text without the system-specific
 * fields.
 */
import Long from 'long';
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { GrpcClient, RpcError } from '../../support/clients/grpc-client.ts';
import type { CompareRequest, Operation, Request, RevisionAt } from './requests.ts';

const DEADLINE_MS = 10_000;
export type PlainObject = { readonly [key: string]: unknown };
export interface Codec {
	encode(message: never): { finish(): Uint8Array };
	decode(bytes: Uint8Array): PlainObject;
}
export type Rpc = readonly [path: string, request: Codec, response: Codec];

/** The gRPC method and the codecs for each kind of request. */
export const RPCS: { readonly [K in Request['kind']]: Rpc } = {
	range: ['KV/Range', pb.RangeRequest, pb.RangeResponse] as unknown as Rpc,
	put: ['KV/Put', pb.PutRequest, pb.PutResponse] as unknown as Rpc,
	delete: ['KV/DeleteRange', pb.DeleteRangeRequest, pb.DeleteRangeResponse] as unknown as Rpc,
	txn: ['KV/Txn', pb.TxnRequest, pb.TxnResponse] as unknown as Rpc,
	compact: ['KV/Compact', pb.CompactionRequest, pb.CompactionResponse] as unknown as Rpc,
	lease_grant: ['Lease/LeaseGrant', pb.LeaseGrantRequest, pb.LeaseGrantResponse] as unknown as Rpc,
	lease_revoke: ['Lease/LeaseRevoke', pb.LeaseRevokeRequest, pb.LeaseRevokeResponse] as unknown as Rpc,
	lease_time_to_live: ['Lease/LeaseTimeToLive', pb.LeaseTimeToLiveRequest, pb.LeaseTimeToLiveResponse] as unknown as Rpc,
	lease_list: ['Lease/LeaseLeases', pb.LeaseLeasesRequest, pb.LeaseLeasesResponse] as unknown as Rpc,
	hash_kv: ['Maintenance/HashKV', pb.HashKVRequest, pb.HashKVResponse] as unknown as Rpc,
};

/** Fields that are not compared. IDs and terms are specific to each system, and etcd 3.4 has no hash_revision. */
export const IGNORED_FIELDS: ReadonlySet<string> = new Set(['cluster_id', 'member_id', 'raft_term', 'hash_revision']);

export class System {
	readonly #grpc: GrpcClient;
	/** The highest revision in any response so far. */
	revision = 1;

	constructor(endpoint: string) {
		this.#grpc = new GrpcClient(endpoint);
	}

	/** Returns the response as text. `at` is the base for the request's relative revisions. */
	async send(request: Request, at: number): Promise<string> {
		const [path, requestCodec, responseCodec] = RPCS[request.kind];
		try {
			const response = await this.#grpc.call<PlainObject, PlainObject>(
				{
					path: `/etcdserverpb.${path}`,
					encode: (message) => requestCodec.encode(message as never).finish(),
					decode: (bytes) => responseCodec.decode(bytes),
				},
				toMessage(request, at),
				DEADLINE_MS,
			);
			const header = response['header'] as { readonly revision?: Long } | undefined;
			this.revision = Math.max(this.revision, Number(header?.revision ?? 0));
			return responseText(request, response);
		} catch (error) {
			if (error instanceof RpcError) {
				return `status ${error.grpcStatus}: ${error.message}`;
			}
			throw error;
		}
	}

	close(): void {
		this.#grpc.close();
	}
}

/** Formats a response without the system-specific fields. The remaining TTL of a lease depends on timing, and is masked. */
export function responseText(request: Request, response: PlainObject): string {
	return JSON.stringify(response, (key, value) => comparableValue(request, key, value));
}

function comparableValue(request: Request, key: string, value: unknown): unknown {
	if (IGNORED_FIELDS.has(key)) {
		return undefined;
	}
	if (Long.isLong(value)) {
		return request.kind === 'lease_time_to_live' && key === 'TTL' && value.isPositive() ? 'some' : value.toString();
	}
	// See `lease-order` in known-differences.md.
	if (request.kind === 'lease_list' && key === 'leases' && Array.isArray(value)) {
		return value.map((lease: { readonly ID: Long }) => String(lease.ID)).sort();
	}
	// etcd lists the keys of a lease in random order (known-differences.md, `lease-keys`).
	return request.kind === 'lease_time_to_live' && key === 'keys' && Array.isArray(value) ? value.map((each) => JSON.stringify(each)).sort() : value;
}

export function toMessage(request: Request, at: number): PlainObject {
	switch (request.kind) {
		case 'compact':
			return { revision: resolve(request.revision, at), physical: request.physical };
		case 'hash_kv':
			return { revision: resolve(request.revision, at) };
		case 'lease_grant':
			return { ID: Long.fromNumber(request.id), TTL: Long.fromNumber(request.ttl) };
		case 'lease_revoke':
			return { ID: Long.fromNumber(request.id) };
		case 'lease_time_to_live':
			return { ID: Long.fromNumber(request.id), keys: request.keys };
		case 'lease_list':
			return {};
		default:
			return operation(request, at);
	}
}

function operation(request: Operation, at: number): PlainObject {
	switch (request.kind) {
		case 'range':
			return {
				key: bytes(request.key),
				range_end: bytes(request.rangeEnd),
				limit: Long.fromNumber(request.limit),
				revision: resolve(request.revision, at),
				sort_order: request.sortOrder,
				sort_target: request.sortTarget,
				serializable: request.serializable,
				keys_only: request.keysOnly,
				count_only: request.countOnly,
				min_mod_revision: resolve(request.minMod, at),
				max_mod_revision: resolve(request.maxMod, at),
				min_create_revision: resolve(request.minCreate, at),
				max_create_revision: resolve(request.maxCreate, at),
			};
		case 'put':
			return {
				key: bytes(request.key),
				value: bytes(request.value),
				lease: Long.fromNumber(request.lease),
				prev_kv: request.prevKv,
				ignore_value: request.ignoreValue,
				ignore_lease: request.ignoreLease,
			};
		case 'delete':
			return { key: bytes(request.key), range_end: bytes(request.rangeEnd), prev_kv: request.prevKv };
		case 'txn':
			return {
				compare: request.compares.map((compare) => comparison(compare, at)),
				success: request.success.map((each) => wrapped(each, at)),
				failure: request.failure.map((each) => wrapped(each, at)),
			};
	}
}

function wrapped(request: Operation, at: number): PlainObject {
	const names = { range: 'request_range', put: 'request_put', delete: 'request_delete_range', txn: 'request_txn' } as const;
	return { [names[request.kind]]: operation(request, at) };
}

function comparison({ result, target, key, rangeEnd, number, revision, value }: CompareRequest, at: number): PlainObject {
	const against: readonly PlainObject[] = [
		{ version: Long.fromNumber(number) },
		{ create_revision: resolve(revision, at) },
		{ mod_revision: resolve(revision, at) },
		{ value: bytes(value) },
		{ lease: Long.fromNumber(number) },
	];
	return { result, target, key: bytes(key), range_end: bytes(rangeEnd), ...against[target] };
}

export function resolve(revision: RevisionAt, at: number): Long {
	return Long.fromNumber('exactly' in revision ? revision.exactly : at - revision.behind);
}

function bytes(text: string): Uint8Array {
	return Uint8Array.from(text, (char) => char.charCodeAt(0));
}
