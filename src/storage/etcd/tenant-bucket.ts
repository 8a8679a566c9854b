/**
 * Stores tenant limits in a snapshot file. etcd has no tenants, so the tenant records are copied unchanged into a quorate-specific bucket, which etcd
 * ignores. Tenant usage is not stored: a member computes it when it opens the store.
 */
import type { ReadView, WriteView } from '../../base/engine.ts';
import { TREE } from '../../base/store-trees.ts';
import { decodeTenantRecord, scanTenantRecords } from '../../state/tenants/tenant-tree.ts';
import type { BboltFileReader, Entry } from './bbolt/file-reader.ts';
import type { BboltFileWriter } from './bbolt/file-writer.ts';
import { damagedPage } from './bbolt/format.ts';

/** Sorts after etcd's buckets and before those of v2-buckets.ts. */
const BUCKET = 'quorate_tenants';

/** The bucket is omitted if the store has no tenants. */
export function putTenants(view: ReadView, writer: BboltFileWriter): void {
	let isBegun = false;
	scanTenantRecords(view, (key, value) => {
		if (!isBegun) {
			writer.beginBucket(BUCKET);
			isBegun = true;
		}
		writer.put(key, value);
	});
}

/** Throws if the record belongs to the tenant bucket and is corrupt. */
export function checkTenant(bucket: string, { key, value, page }: Entry): void {
	if (bucket === BUCKET && decodeTenantRecord(key, value) === null) {
		throw damagedPage(page, `invalid tenant record in bucket "${bucket}"`);
	}
}

export function importTenants(view: WriteView, reader: BboltFileReader): void {
	for (const entry of reader.entries(BUCKET)) {
		checkTenant(BUCKET, entry);
		view.put(TREE.meta, entry.key, entry.value);
	}
}
