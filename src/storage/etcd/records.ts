/** Decodes and validates the records of an untrusted etcd database. Each function returns a value or throws an error that names the page. */
import { equalBytes } from '../../base/bytes.ts';
import { UINT48_MAX } from '../../base/uint48.ts';
import { bytesOf, numberOf, readProtoFields, unsignedOf } from '../../protocol/etcdpb/proto-reader.ts';
import type { LeaseRecord } from '../../state/mvcc/lease-tree.ts';
import type { NewRecord } from '../../state/mvcc/record-append.ts';
import { encodeKeyValue, type KeyValue } from '../../state/mvcc/stored-key-value.ts';
import { decodeLease, decodeRevision, type EtcdRevision } from './bbolt/etcd-schema.ts';
import type { Entry } from './bbolt/file-reader.ts';
import { damagedPage } from './bbolt/format.ts';

/** Far above etcd's default request limit, but small enough for a record to fit in a snapshot sent between members. */
const RECORD_BYTES_MAX = 64 * 2 ** 20;
const SUB_MAX = 2 ** 32 - 1;
const FIELD = { key: 1, createRevision: 2, modRevision: 3, version: 4, value: 5, lease: 6 } as const;

/** Decodes a record of the "key" bucket. Its revision must be higher than that of the previous record, if any. */
export function toRecord({ key, value, page }: Entry, previous: EtcdRevision | null): NewRecord {
	const revision = decodeRevision(key);
	if (revision === null || revision.main === 0 || revision.main > UINT48_MAX || revision.sub > SUB_MAX) {
		throw damagedPage(page, 'invalid revision key in bucket "key"');
	}
	const { main, sub, tombstone } = revision;
	if (previous !== null && (main < previous.main || (main === previous.main && sub <= previous.sub))) {
		throw damagedPage(page, `revision ${main}.${sub} is out of order after ${previous.main}.${previous.sub}`);
	}
	if (value.length > RECORD_BYTES_MAX) {
		throw damagedPage(page, `revision ${main}.${sub} has ${value.length} bytes, the limit is ${RECORD_BYTES_MAX}`);
	}
	const kv = toKeyValue(value);
	if (kv === null || kv.key.length === 0) {
		throw damagedPage(page, `revision ${main}.${sub} does not contain a supported key-value record`);
	}
	const isValid = tombstone ? isOnlyKey(kv) : kv.modRevision === main && kv.createRevision >= 1 && kv.createRevision <= main && kv.version >= 1;
	if (!isValid) {
		const details = `create revision ${kv.createRevision}, mod revision ${kv.modRevision}, version ${kv.version}`;
		throw damagedPage(page, `revision ${main}.${sub} is inconsistent: ${tombstone ? 'tombstone has fields other than the key' : details}`);
	}
	return { main, sub, tombstone, kv };
}

/**
 * Returns the record's revision if its value is empty, otherwise null. `etcdutl snapshot restore --bump-revision` writes an empty record to raise the
 * current revision. The record does not belong to any key.
 */
export function toBumpedRevision({ key, value, page }: Entry): number | null {
	const revision = value.length === 0 ? decodeRevision(key) : null;
	if (revision === null || revision.tombstone) {
		return null;
	}
	if (revision.main > UINT48_MAX) {
		throw damagedPage(page, `revision ${revision.main} exceeds the highest supported revision`);
	}
	return revision.main;
}

/** With `keepsRemaining`, the lease keeps its checkpointed remaining TTL. Otherwise it has the full TTL, as after a grant. */
export function toLease({ key, value, page }: Entry, keepsRemaining = false): LeaseRecord {
	const lease = decodeLease(key, value);
	if (lease === null || lease.ttl < 1n || lease.ttl > BigInt(UINT48_MAX)) {
		throw damagedPage(page, 'invalid lease record in bucket "lease", or its ID does not match its key');
	}
	const ttl = Number(lease.ttl);
	const checkpointed = lease.remaining > 0n && lease.remaining <= lease.ttl ? Number(lease.remaining) : 0;
	return { id: lease.id, ttl, remaining: keepsRemaining ? checkpointed : 0 };
}

/** Returns the revision of a compaction record, or -1 if there is no record. */
export function toCompactRevision(entry: Entry | null): number {
	if (entry === null) {
		return -1;
	}
	const revision = decodeRevision(entry.value);
	if (revision === null || revision.main > UINT48_MAX) {
		throw damagedPage(entry.page, 'invalid compaction revision in bucket "meta"');
	}
	return revision.main;
}

/** Returns null unless the bytes are in the canonical encoding that etcd and quorate both write. Any other encoding would change HashKV results. */
function toKeyValue(bytes: Uint8Array): KeyValue | null {
	const fields = readProtoFields(bytes);
	if (fields === null) {
		return null;
	}
	const createRevision = numberOf(fields, FIELD.createRevision);
	const modRevision = numberOf(fields, FIELD.modRevision);
	const version = numberOf(fields, FIELD.version);
	const lease = BigInt.asIntN(64, unsignedOf(fields, FIELD.lease));
	const whole: KeyValue = { key: bytesOf(fields, FIELD.key), value: bytesOf(fields, FIELD.value), lease, createRevision, modRevision, version };
	const areNumbers = [createRevision, modRevision, version].every((number) => number <= UINT48_MAX);
	return areNumbers && equalBytes(encodeKeyValue(whole), bytes) ? whole : null;
}

function isOnlyKey({ createRevision, modRevision, version, value, lease }: KeyValue): boolean {
	return createRevision === 0 && modRevision === 0 && version === 0 && value.length === 0 && lease === 0n;
}
