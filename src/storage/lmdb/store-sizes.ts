/** Measures a store for the decisions about disk space (fs/full-disk.ts). */
import type { ReadView } from '../../base/engine.ts';
import { STORE_TREE_NAMES, TREE } from '../../base/store-trees.ts';
import { readHeader, readRevisionKey, revisionKey } from '../../state/mvcc/history.ts';
import { compactRevision } from '../../state/mvcc/store-state.ts';
import type { StoreFileSizes } from '../fs/full-disk.ts';
import type { LmdbReader } from './engine.ts';

/** The keys that were deleted at the compact revision, and what each takes in `latest`. */
interface CompactedDeletion {
	readonly keys: number;
	readonly keyBytes: number;
}

/** A deleted key takes this much more in a page of `latest` than the value of its record in `history`. */
const LATEST_EXCESS_BYTES = 24;
/** A record of `latest` takes at most one page, unless its key is longer than LMDB allows. */
const RECORD_BYTES_MAX = 4_096;
/** The least that a key takes in a bucket of `latest` (state/mvcc/latest-tree.ts). */
const BUCKET_ENTRY_BYTES_MIN = 43;
/** The tombstone of a key in a bucket exceeds the key's entry by the shared prefix, and by up to a page if it is rounded up to whole pages. */
const SHARED_PREFIX_BYTES = 2_048;

/**
 * A deletion is one LMDB transaction, so it cannot reuse the pages that it replaces. At worst it copies every page of `latest`, and appends a
 * tombstone to `history` for each key, which is no larger than the key's record in `latest`. Scattered keys also make it copy the trees that index
 * them by lease or by deadline. It needs no space for the v2 tree, because each copied page is emptied and then reused.
 */
export function storeSizesOf(reader: LmdbReader): StoreFileSizes {
	// A store generation may be opened with other trees than the member's.
	if (reader.treeCount < STORE_TREE_NAMES.length) {
		return { ...reader.sizes(), deletionBytesMax: 0 };
	}
	const compacted = reader.readNested(deletionAtCompaction);
	const keyBytes = 2 * liveLatestBytes(reader, compacted) + sharedPrefixBytes(reader, compacted);
	return { ...reader.sizes(), deletionBytesMax: keyBytes + reader.treeBytes(TREE.leases) + reader.treeBytes(TREE.v2_deadlines) };
}

/**
 * Very long keys with a common prefix share one record of `latest` (a bucket), but each tombstone has the whole key. Returns a bound of that excess.
 * Only buckets have overflow pages, and each further key in a bucket has a record in `history`, but none in `latest`.
 */
function sharedPrefixBytes(reader: LmdbReader, compacted: CompactedDeletion): number {
	const bucketBytes = reader.overflowBytes(TREE.latest);
	if (bucketBytes === 0) {
		return 0;
	}
	const counts = reader.recordCounts();
	const surplusRecords = (counts[TREE.history] ?? 0) - Math.max(counts[TREE.latest] ?? 0, compacted.keys);
	const keys = Math.max(0, Math.min(surplusRecords, Math.floor(bucketBytes / BUCKET_ENTRY_BYTES_MIN)));
	// A key whose tombstone takes more than one page has at least the length of the prefix in its bucket.
	const bytes = keys * RECORD_BYTES_MAX + Math.min(keys * SHARED_PREFIX_BYTES, bucketBytes);
	// The surplus records may be old revisions of short keys. No tombstone is larger than the record of its key's last put.
	return Math.min(bytes, reader.treeBytes(TREE.history));
}

/**
 * Estimates the size of `latest` without the keys deleted at the compact revision. A compaction keeps those, and during NOSPACE no put can create
 * a later revision. If space were kept for deleting them again, the alarm would never clear.
 */
function liveLatestBytes(reader: LmdbReader, { keys, keyBytes }: CompactedDeletion): number {
	const treeBytes = reader.treeBytes(TREE.latest);
	if (keys === 0) {
		return treeBytes;
	}
	// Each key that has been written again has a second record in `history`.
	const counts = reader.recordCounts();
	const records = counts[TREE.latest] ?? 0;
	const rewrittenMax = (counts[TREE.history] ?? 0) - records;
	const deleted = Math.max(0, keys - rewrittenMax);
	// The second bound keeps the unused parts of the deleted keys' pages from counting, which can be half of the tree.
	return Math.max(0, Math.min(treeBytes - deleted * keyBytes, (records - deleted) * RECORD_BYTES_MAX));
}

/** Judges by the revision's last change. A revision with many changes is a deletion, since --max-txn-ops limits the puts. */
function deletionAtCompaction(view: ReadView): CompactedDeletion {
	const revision = Math.max(0, compactRevision(view));
	let found = { keys: 0, keyBytes: 0 };
	view.scanBack(TREE.history, revisionKey(revision, 0), revisionKey(revision + 1, 0), (key, record) => {
		const { main, sub } = readRevisionKey(key);
		if (readHeader(main, sub, record).tombstone) {
			found = { keys: sub + 1, keyBytes: record.length + LATEST_EXCESS_BYTES };
		}
		return false;
	});
	return found;
}
