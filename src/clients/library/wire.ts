/**
 * The etcd messages that the library uses, in a form that both the gRPC and the JSON transport accept. The two transports encode bytes and 64-bit
 * integers differently in responses, and the functions below read both encodings.
 */

/** Bytes in a response. JSON encodes them as base64. */
export type WireBytes = Uint8Array | string | null;
/** An integer in a response: a string in JSON, and a Long in protobuf. */
export type WireInteger = number | string | { toString(): string; toNumber(): number } | null;

export interface WireKeyValue {
	readonly key?: WireBytes;
	readonly value?: WireBytes;
	readonly create_revision?: WireInteger;
	readonly mod_revision?: WireInteger;
	readonly version?: WireInteger;
	readonly lease?: WireInteger;
}

export interface WireHeader {
	readonly cluster_id?: WireInteger;
	readonly member_id?: WireInteger;
	readonly revision?: WireInteger;
}

interface BaseResponse {
	readonly header?: WireHeader | null;
}

export interface WireRange {
	readonly key: Uint8Array;
	readonly range_end?: Uint8Array;
}

export interface RangeRequest extends WireRange {
	readonly limit?: number;
	readonly revision?: number;
	readonly sort_order?: number;
	readonly sort_target?: number;
	readonly serializable?: boolean;
	readonly keys_only?: boolean;
	readonly count_only?: boolean;
	readonly min_mod_revision?: number;
	readonly max_create_revision?: number;
}

export interface RangeResponse extends BaseResponse {
	readonly kvs?: readonly WireKeyValue[] | null;
	readonly more?: boolean | null;
	readonly count?: WireInteger;
}

export interface PutRequest {
	readonly key: Uint8Array;
	readonly value: Uint8Array;
	/** A string, because a 64-bit lease ID does not fit in a JavaScript number. Both transports accept strings. */
	readonly lease?: string;
	readonly prev_kv?: boolean;
}

export interface PutResponse extends BaseResponse {
	readonly prev_kv?: WireKeyValue | null;
}

export interface DeleteRequest extends WireRange {
	readonly prev_kv?: boolean;
}

export interface DeleteResponse extends BaseResponse {
	readonly deleted?: WireInteger;
	readonly prev_kvs?: readonly WireKeyValue[] | null;
}

export interface WireCompare extends WireRange {
	readonly result: number;
	readonly target: number;
	readonly version?: number;
	readonly create_revision?: number;
	readonly mod_revision?: number;
	readonly value?: Uint8Array;
	readonly lease?: string;
}

export type WireOperation =
	{ readonly request_range: RangeRequest } | { readonly request_put: PutRequest } | { readonly request_delete_range: DeleteRequest };

export interface TxnRequest {
	readonly compare: readonly WireCompare[];
	readonly success: readonly WireOperation[];
	readonly failure: readonly WireOperation[];
}

export interface WireResult {
	readonly response_range?: RangeResponse | null;
	readonly response_put?: PutResponse | null;
	readonly response_delete_range?: DeleteResponse | null;
}

export interface TxnResponse extends BaseResponse {
	readonly succeeded?: boolean | null;
	readonly responses?: readonly WireResult[] | null;
}

export interface LeaseResponse extends BaseResponse {
	readonly ID?: WireInteger;
	readonly TTL?: WireInteger;
}

export interface TimeToLiveResponse extends LeaseResponse {
	readonly grantedTTL?: WireInteger;
	readonly keys?: readonly WireBytes[] | null;
}

export interface WireMember {
	readonly ID?: WireInteger;
	readonly name?: string | null;
	readonly peerURLs?: readonly string[] | null;
	readonly clientURLs?: readonly string[] | null;
	readonly isLearner?: boolean | null;
}

export interface MemberListResponse extends BaseResponse {
	readonly members?: readonly WireMember[] | null;
}

export interface StatusResponse extends BaseResponse {
	readonly version?: string | null;
	readonly leader?: WireInteger;
	readonly dbSize?: WireInteger;
	readonly dbSizeInUse?: WireInteger;
	readonly errors?: readonly string[] | null;
}

/** The methods that the library calls with a single request and a single response. */
export interface Methods {
	readonly 'KV/Range': { readonly request: RangeRequest; readonly response: RangeResponse };
	readonly 'KV/Put': { readonly request: PutRequest; readonly response: PutResponse };
	readonly 'KV/DeleteRange': { readonly request: DeleteRequest; readonly response: DeleteResponse };
	readonly 'KV/Txn': { readonly request: TxnRequest; readonly response: TxnResponse };
	readonly 'KV/Compact': { readonly request: { readonly revision: number }; readonly response: BaseResponse };
	readonly 'Lease/LeaseGrant': { readonly request: { readonly ID: string; readonly TTL: number }; readonly response: LeaseResponse };
	readonly 'Lease/LeaseRevoke': { readonly request: { readonly ID: string }; readonly response: BaseResponse };
	readonly 'Lease/LeaseTimeToLive': { readonly request: { readonly ID: string; readonly keys: boolean }; readonly response: TimeToLiveResponse };
	readonly 'Cluster/MemberList': { readonly request: { readonly linearizable?: boolean }; readonly response: MemberListResponse };
	readonly 'Maintenance/Status': { readonly request: object; readonly response: StatusResponse };
	/** A streaming method. The library opens a new stream for each renewal, so that any member can serve it. */
	readonly 'Lease/LeaseKeepAlive': { readonly request: { readonly ID: string }; readonly response: LeaseResponse };
}

export type Method = keyof Methods;

export interface WatchCreateRequest extends WireRange {
	readonly start_revision?: WireInteger;
	readonly progress_notify?: boolean;
	readonly filters?: readonly number[];
	readonly prev_kv?: boolean;
}

export interface WireEvent {
	/** For a PUT event, the type is 0 or omitted. */
	readonly type?: number | string | null;
	readonly kv?: WireKeyValue | null;
	readonly prev_kv?: WireKeyValue | null;
}

export interface WatchResponse extends BaseResponse {
	readonly created?: boolean | null;
	readonly canceled?: boolean | null;
	readonly cancel_reason?: string | null;
	readonly compact_revision?: WireInteger;
	readonly events?: readonly WireEvent[] | null;
}

const EMPTY = new Uint8Array(0);

/** Limits the number of arguments to String.fromCharCode, which could otherwise overflow the stack. */
const CHUNK_BYTES = 8_192;

/** Returns a copy, so that the result does not keep the whole response in memory. */
export function bytesOf(wire: WireBytes | undefined): Uint8Array {
	if (typeof wire === 'string') {
		return bytesFromBase64(wire);
	}
	return wire === null || wire === undefined || wire.length === 0 ? EMPTY : new Uint8Array(wire);
}

/** For revisions, versions and counts, which fit in a JavaScript number. */
export function numberOf(wire: WireInteger | undefined): number {
	return typeof wire === 'object' && wire !== null ? wire.toNumber() : Number(wire ?? 0);
}

export function idOf(wire: WireInteger | undefined): bigint {
	return numberOf(wire) === 0 ? 0n : BigInt(String(wire));
}

/** Encodes a request for the JSON gateway. */
export function jsonOf(request: unknown): string {
	return JSON.stringify(request, function (this: Record<string, unknown>, name, value) {
		// Read the original property, because JSON.stringify has already called toJSON on `value` if it is a Buffer.
		const raw = this[name];
		return raw instanceof Uint8Array ? base64From(raw) : value;
	});
}

/** This function and its inverse use only APIs that every browser has. */
function base64From(bytes: Uint8Array): string {
	let text = '';
	for (let at = 0; at < bytes.length; at += CHUNK_BYTES) {
		text += String.fromCharCode(...bytes.subarray(at, at + CHUNK_BYTES));
	}
	return btoa(text);
}

function bytesFromBase64(text: string): Uint8Array {
	const binary = atob(text);
	const bytes = new Uint8Array(binary.length);
	for (let at = 0; at < bytes.length; at++) {
		bytes[at] = binary.charCodeAt(at);
	}
	return bytes;
}
