/**
 * Encodes and decodes the messages of the Lease service, and the bodies of lease commands. A lease ID is any non-zero int64, so IDs are bigints.
 *
 *   LeaseGrantResponse       header 1 · ID 2 · TTL 3 · error 4 (never used)
 *   LeaseKeepAliveResponse   header 1 · ID 2 · TTL 3
 *   LeaseTimeToLiveResponse  header 1 · ID 2 · TTL 3 · grantedTTL 4 · keys 5
 *   LeaseLeasesResponse      header 1 · leases 2 (ID 1)
 *
 * Decoders return null for malformed bytes.
 */
import { orNull } from '../../base/reason.ts';
import { varint64Size } from '../../base/varint.ts';
import type { Checkpoint, GrantOperation, GrantResult, RevokeOperation } from '../../state/lease/execute.ts';
import { etcdserverpb } from './generated/messages.js';
import { bigintFromLong, longFromBigint, longFromNumber } from './long-id.ts';
import { ProtoWriter } from './proto-writer.ts';
import { type ResponseHeader, writeHeader } from './response-header.ts';

const { LeaseCheckpointRequest, LeaseGrantRequest, LeaseKeepAliveRequest, LeaseRevokeRequest, LeaseTimeToLiveRequest } = etcdserverpb;

const TAG_MESSAGE_1 = 0x0a;
const TAG_NUMBER_1 = 0x08;
const TAG_NUMBER_2 = 0x10;
const TAG_MESSAGE_2 = 0x12;
const TAG_NUMBER_3 = 0x18;
const TAG_NUMBER_4 = 0x20;
const TAG_MESSAGE_5 = 0x2a;

/** One writer per thread is enough, because encoding is never reentrant. */
const writer = new ProtoWriter();

export function decodeLeaseGrant(bytes: Uint8Array): GrantOperation | null {
	return orNull(() => {
		const { ID, TTL } = LeaseGrantRequest.decode(bytes);
		return { kind: 'lease_grant', id: bigintFromLong(ID), ttl: TTL.toNumber() };
	});
}

export function encodeLeaseGrant({ id, ttl }: Omit<GrantOperation, 'kind'>): Uint8Array {
	return LeaseGrantRequest.encode({ ID: longFromBigint(id), TTL: longFromNumber(ttl) }).finish();
}

export function decodeLeaseRevoke(bytes: Uint8Array): RevokeOperation | null {
	return orNull(() => ({ kind: 'lease_revoke', id: bigintFromLong(LeaseRevokeRequest.decode(bytes).ID) }));
}

export function encodeLeaseRevoke(id: bigint): Uint8Array {
	return LeaseRevokeRequest.encode({ ID: longFromBigint(id) }).finish();
}

export function decodeLeaseKeepAlive(bytes: Uint8Array): { readonly id: bigint } | null {
	return orNull(() => ({ id: bigintFromLong(LeaseKeepAliveRequest.decode(bytes).ID) }));
}

export function decodeLeaseTimeToLive(bytes: Uint8Array): { readonly id: bigint; readonly keys: boolean } | null {
	return orNull(() => {
		const { ID, keys } = LeaseTimeToLiveRequest.decode(bytes);
		return { id: bigintFromLong(ID), keys };
	});
}

export function decodeLeaseCheckpoint(bytes: Uint8Array): readonly Checkpoint[] | null {
	return orNull(() =>
		LeaseCheckpointRequest.decode(bytes).checkpoints.map(({ ID, remaining_TTL }) => ({
			id: ID ? bigintFromLong(ID) : 0n,
			remaining: remaining_TTL ? remaining_TTL.toNumber() : 0,
		})),
	);
}

export function encodeLeaseCheckpoint(checkpoints: readonly Checkpoint[]): Uint8Array {
	const rows = checkpoints.map(({ id, remaining }) => ({ ID: longFromBigint(id), remaining_TTL: longFromNumber(remaining) }));
	return LeaseCheckpointRequest.encode({ checkpoints: rows }).finish();
}

export function encodeLeaseGrantResponse(header: ResponseHeader, { id, ttl }: GrantResult): Uint8Array {
	return encodeLeaseKeepAliveResponse(header, id, ttl);
}

/** A `ttl` of 0 means that the lease does not exist. */
export function encodeLeaseKeepAliveResponse(header: ResponseHeader, id: bigint, ttl: number): Uint8Array {
	writeHeader(writer, TAG_MESSAGE_1, header);
	writer.int64(TAG_NUMBER_2, id);
	writer.number(TAG_NUMBER_3, ttl);
	return writer.take();
}

export interface TimeToLive {
	readonly id: bigint;
	/** -1 if the lease does not exist. */
	readonly remaining: number;
	readonly granted: number;
	readonly keys: Iterable<Uint8Array>;
}

export function encodeLeaseTimeToLiveResponse(header: ResponseHeader, { id, remaining, granted, keys }: TimeToLive): Uint8Array {
	writeHeader(writer, TAG_MESSAGE_1, header);
	writer.int64(TAG_NUMBER_2, id);
	writer.int64(TAG_NUMBER_3, BigInt(remaining));
	writer.number(TAG_NUMBER_4, granted);
	for (const key of keys) {
		writer.message(TAG_MESSAGE_5, key);
	}
	return writer.take();
}

export function encodeLeaseLeasesResponse(header: ResponseHeader, ids: readonly bigint[]): Uint8Array {
	writeHeader(writer, TAG_MESSAGE_1, header);
	for (const id of ids) {
		writer.head(TAG_MESSAGE_2, 1 + varint64Size(id));
		writer.int64(TAG_NUMBER_1, id);
	}
	return writer.take();
}
