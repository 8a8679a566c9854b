/** Measures a store for the decisions about disk space (fs/full-disk.ts). */
import type { ReadView } from '../../base/engine.ts';
import { STORE_TREE_NAMES, TREE } from '../../base/store-trees.ts';
import { readHeader, readRevisionKey, revisionKey } from '../../state/mvcc/history.ts';
import { compactRevision } from '../../state/mvcc/store-state.ts';
import type { StoreFileSizes } from '../fs/full-disk.ts';
import type { LmdbReader } from './engine.ts';

/** A deleted key takes this much more in a page of `latest` than the value of its record in `history`. */
const LATEST_EXCESS_BYTES = 24;
/** A record of `latest` takes at most one page, unless its key is longer than LMDB allows. */
const RECORD_BYTES_MAX = 4_096;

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
	const latestBytes = liveLatestBytes(reader);
	return { ...reader.sizes(), deletionBytesMax: 2 * latestBytes + reader.treeBytes(TREE.leases) + reader.treeBytes(TREE.v2_deadlines) };
}

/**
 * Estimates the size of `latest` without the keys deleted at the compact revision. A compaction keeps those, and during NOSPACE no put can create
 * a later revision. If space were kept for deleting them again, the alarm would never clear.
 */
function liveLatestBytes(reader: LmdbReader): number {
	const treeBytes = reader.treeBytes(TREE.latest);
	const { keys, keyBytes } = reader.readNested(deletionAtCompaction);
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
function deletionAtCompaction(view: ReadView): { readonly keys: number; readonly keyBytes: number } {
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
