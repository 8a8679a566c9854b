/**
 * Stores the v2 keyspace in a snapshot file. etcd's snapshots have no v2 data, so the v2 records are copied unchanged into quorate-specific buckets,
 * which etcd's tools ignore. Empty buckets are omitted.
 */
import { beginsWith, EMPTY_BYTES } from '../../base/bytes.ts';
import type { ReadView, WriteView } from '../../base/engine.ts';
import { isIntact } from '../../base/store-record.ts';
import { TREE } from '../../base/store-trees.ts';
import { internalKey } from '../../state/v2/layout.ts';
import type { BboltFileReader, Entry } from './bbolt/file-reader.ts';
import type { BboltFileWriter } from './bbolt/file-writer.ts';
import { damagedPage } from './bbolt/format.ts';

/** In byte order. All sort after etcd's buckets. */
const BUCKETS = [
	['quorate_v2', TREE.v2],
	['quorate_v2_deadlines', TREE.v2_deadlines],
	['quorate_v2_events', TREE.v2_events],
] as const;
/** Key prefix of the v2 users, roles and auth-enabled flag. */
const ACCESS = internalKey(new TextEncoder().encode('auth/'));

type V2Source = readonly [entries: Generator<Entry>, take: (view: WriteView, entry: Entry) => void];

/** Returns false if the export was canceled. */
export function putV2(view: ReadView, writer: BboltFileWriter, shouldContinue: () => boolean): boolean {
	for (const [bucket, tree] of BUCKETS) {
		let isBegun = false;
		let isWanted = true;
		view.scan(tree, EMPTY_BYTES, null, (key, value) => {
			if (!isBegun) {
				writer.beginBucket(bucket);
				isBegun = true;
			}
			writer.put(key, value);
			isWanted = shouldContinue();
			return isWanted;
		});
		if (!isWanted) {
			return false;
		}
	}
	return true;
}

/** Returns each bucket's entries, paired with a function that writes an entry to the store. */
export function v2Entries(reader: BboltFileReader, withAccess: boolean): readonly V2Source[] {
	return BUCKETS.map(([bucket, tree]) => [
		reader.entries(bucket),
		(view, { key, value }) => {
			if (withAccess || tree !== TREE.v2 || !isV2Access(key)) {
				view.put(tree, key, value);
			}
		},
	]);
}

/** Throws if the record belongs to a v2 bucket and fails its checksum. */
export function checkV2(bucket: string, { key, value, page }: Entry): void {
	if (BUCKETS.some(([name]) => name === bucket) && !isIntact(key, value)) {
		throw damagedPage(page, `checksum mismatch in a record of bucket "${bucket}"`);
	}
}

export function isV2Access(key: Uint8Array): boolean {
	return beginsWith(key, ACCESS);
}
