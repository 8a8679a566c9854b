/**
 * Encodes history records of the source, and writes them to the store under their original revisions.
 *
 *   main u48 | sub u32 | tombstone u8 | length u32 | mvccpb.KeyValue
 */
import { assert } from '../../base/assert.ts';
import { ByteArena } from '../../base/byte-arena.ts';
import type { WriteView } from '../../base/engine.ts';
import { getContent, putContent } from '../../base/store-record.ts';
import { TREE } from '../../base/store-trees.ts';
import { readUint32, readUint48, writeUint32, writeUint48 } from '../../base/uint48.ts';
import { TTL_SECONDS_MAX } from '../lease/ttl-bounds.ts';
import { readRevisionKey, revisionKey } from '../mvcc/history.ts';
import { liveBytes } from '../mvcc/key-observer.ts';
import { LEASES } from '../mvcc/lease-tree.ts';
import type { KeyspaceContext } from '../mvcc/mutation.ts';
import { appendRecord, moveToLease, type NewRecord } from '../mvcc/record-append.ts';
import { decodeKeyValue, keyValueSize, writeKeyValue } from '../mvcc/stored-key-value.ts';

/** A watch does not report grants. A lease that is first seen on a key has this TTL until its real TTL has been fetched. */
export const UNKNOWN_TTL = TTL_SECONDS_MAX;

const SUB_AT = 6;
const TOMBSTONE_AT = 10;
const LENGTH_AT = 11;
const HEADER_BYTES = 15;
const arena = new ByteArena(2 ** 14);
const encoder = new TextEncoder();

export function encodeRecord({ main, sub, tombstone, kv }: NewRecord): Uint8Array {
	const length = keyValueSize(kv);
	const bytes = arena.take(HEADER_BYTES + length);
	writeUint48(bytes, 0, main);
	writeUint32(bytes, SUB_AT, sub);
	bytes[TOMBSTONE_AT] = tombstone ? 1 : 0;
	writeUint32(bytes, LENGTH_AT, length);
	writeKeyValue(bytes, HEADER_BYTES, kv);
	return bytes;
}

function* decodeRecords(bytes: Uint8Array): Generator<NewRecord> {
	for (let at = 0; at < bytes.length;) {
		const end = at + HEADER_BYTES + readUint32(bytes, at + LENGTH_AT);
		const kv = decodeKeyValue(bytes.subarray(at + HEADER_BYTES, end));
		yield { main: readUint48(bytes, at), sub: readUint32(bytes, at + SUB_AT), tombstone: bytes[at + TOMBSTONE_AT] === 1, kv };
		at = end;
	}
}

/** Readers must never see a part of a revision, so partial payloads wait in the `meta` tree. The driver sends the parts of a revision in order. */
export function copyRecords(
	context: KeyspaceContext,
	{ part, isPartial }: { readonly part: number; readonly isPartial: boolean },
	payload: Uint8Array,
): void {
	const { view } = context;
	if (isPartial) {
		putContent(view, TREE.meta, partKey(part), payload);
		return;
	}
	for (let i = 0; i < part; i++) {
		const staged = getContent(view, TREE.meta, partKey(i));
		assert(staged !== null, () => `part ${i} of a revision is missing`);
		appendAll(context, staged);
	}
	appendAll(context, payload);
	dropParts(view);
}

/** Also removes the parts that an interrupted driver left behind. */
export function dropParts(view: WriteView): void {
	let part = 0;
	while (view.remove(TREE.meta, partKey(part))) {
		part += 1;
	}
}

/** Appends tombstones to the current revision. The compaction that ends the load removes them, together with the versions that they replace. */
export function forgetKeys(context: KeyspaceContext, payload: Uint8Array): void {
	const { view, state, latest } = context;
	const main = state.revision;
	let sub = 0;
	view.scanBack(TREE.history, revisionKey(main, 0), revisionKey(main + 1, 0), (key) => {
		sub = readRevisionKey(key).sub + 1;
		return false;
	});
	for (const { kv } of decodeRecords(payload)) {
		if (latest.get(view, kv.key)?.tombstone === false) {
			append(context, { main, sub: sub++, tombstone: true, kv });
		}
	}
}

function appendAll(context: KeyspaceContext, payload: Uint8Array): void {
	for (const record of decodeRecords(payload)) {
		assert(record.main >= context.state.revision, () => `record at revision ${record.main} follows revision ${context.state.revision}`);
		append(context, record);
		context.state.revision = record.main;
	}
}

function append({ view, state, latest, counts, compressor }: KeyspaceContext, record: NewRecord): void {
	const { key, value, lease } = record.kv;
	const before = latest.get(view, key);
	const live = before === null || before.tombstone ? null : before;
	const bytesBefore = live === null ? 0 : liveBytes(view, key, live);
	const compression = compressor === undefined ? null : { compressor, totals: state };
	appendRecord({ view, latest, state, compression }, before, record);
	if (!record.tombstone) {
		counts?.keys.changed(key, live === null ? 1 : 0, key.length + value.length - bytesBefore);
	} else if (live !== null) {
		counts?.keys.changed(key, -1, -bytesBefore);
	}
	if (lease !== 0n && !LEASES.has(view, lease)) {
		LEASES.put(view, { id: lease, ttl: UNKNOWN_TTL, remaining: 0 });
	}
	// Attach the key even if its lease ID is unchanged: that lease may have been removed here, and granted again on the source.
	moveToLease(view, key, live?.lease ?? 0n, 0n);
	moveToLease(view, key, 0n, lease);
}

function partKey(part: number): Uint8Array {
	return encoder.encode(`migration/part/${part}`);
}
