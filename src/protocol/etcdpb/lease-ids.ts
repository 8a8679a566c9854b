/** The lease IDs in the bodies of lease commands. This file does not use the generated messages, which the raft actor's thread must not load. */
import { FieldReader, VARINT } from './proto-reader.ts';

const ID_BYTES = 8;

/** The number of the field ID in a LeaseGrantRequest and in a LeaseRevokeRequest. */
export const ID_FIELD = { grant: 2, revoke: 1 } as const;

/** As in protobuf, the last value of a repeated field wins, and a missing field is 0. */
export function readLeaseId(body: Uint8Array, field: number): bigint {
	const reader = new FieldReader(body);
	let id = 0n;
	while (reader.next()) {
		if (reader.number === field && reader.wireType === VARINT) {
			id = BigInt.asIntN(64, reader.uint64());
		}
	}
	return id;
}

/** The body of an expiry is a list of big-endian 8-byte IDs. */
export function decodeLeaseExpire(bytes: Uint8Array): readonly bigint[] | null {
	if (bytes.length % ID_BYTES !== 0) {
		return null;
	}
	const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
	return Array.from({ length: bytes.length / ID_BYTES }, (_, i) => view.getBigInt64(i * ID_BYTES));
}

export function encodeLeaseExpire(ids: readonly bigint[]): Uint8Array {
	const view = new DataView(new ArrayBuffer(ids.length * ID_BYTES));
	ids.forEach((id, i) => {
		view.setBigInt64(i * ID_BYTES, id);
	});
	return new Uint8Array(view.buffer);
}
