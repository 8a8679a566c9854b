/** Adds one history record to a keyspace hash. As in etcd, the input is the record's key in the `key` bucket, followed by the marshaled key-value. */
import { crc32c, joinCrc32c } from '../../base/crc32c.ts';
import { writeUint32, writeUint48 } from '../../base/uint48.ts';
import { originalCrc, originalSize } from './compression/compressed-body.ts';
import { HEADER_BYTES, isCompressedAt, isTombstoneAt, keyValueSizeAt } from './history.ts';

export interface HashKvResult {
	readonly kind: 'hash_kv';
	/** The store revision when hashing started. */
	readonly revision: number;
	readonly hash: number;
	/** -1 if the store was never compacted. */
	readonly compactRevision: number;
	readonly hashRevision: number;
}

export type HashKvOutcome = HashKvResult | { readonly kind: 'refusal'; readonly code: number } | { readonly kind: 'more' };

/** Every hash begins with the bucket's name. */
export const BUCKET_HASH = crc32c(new Uint8Array([0x6b, 0x65, 0x79]));

/** The length of etcd's bucket key: an 8-byte main revision, '_' and an 8-byte sub revision. A tombstone's key has an extra 't'. */
const KEY_BYTES = 17;
const UNDERSCORE = 0x5f;
const TOMBSTONE_MARK = 0x74;
const scratch = new Uint8Array(KEY_BYTES + 1);
scratch[8] = UNDERSCORE;
scratch[KEY_BYTES] = TOMBSTONE_MARK;

/** `seed` is the hash of the preceding records. The record must have been verified. */
export function hashRecord(seed: number, main: number, sub: number, record: Uint8Array): number {
	writeUint48(scratch, 2, main);
	writeUint32(scratch, 13, sub);
	const withKey = crc32c(scratch, seed, 0, keyBytes(record));
	const end = record.length;
	return isCompressedAt(record, 0) ? joinCrc32c(withKey, originalCrc(record, end), originalSize(record, end)) : crc32c(record, withKey, HEADER_BYTES);
}

/** Adds the empty record that `etcdutl snapshot restore --bump-revision` writes. */
export function hashEmptyRecord(seed: number, main: number): number {
	writeUint48(scratch, 2, main);
	writeUint32(scratch, 13, 0);
	return crc32c(scratch, seed, 0, KEY_BYTES);
}

/** The number of bytes that hashRecord hashes for this record. */
export function hashedBytes(record: Uint8Array): number {
	return keyBytes(record) + keyValueSizeAt(record, 0, record.length);
}

function keyBytes(record: Uint8Array): number {
	return isTombstoneAt(record, 0) ? KEY_BYTES + 1 : KEY_BYTES;
}
