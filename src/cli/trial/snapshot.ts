/** Reads from etcd's snapshot what a trial compares the copy with. The import has already validated the file. */
import { setImmediate as nextIteration } from 'node:timers/promises';
import { readEtcdAuth } from '../../storage/etcd/auth.ts';
import { BboltFileReader } from '../../storage/etcd/bbolt/file-reader.ts';
import { storeRevisionOf } from '../../storage/etcd/import.ts';
import { toBumpedRevision, toRecord } from '../../storage/etcd/records.ts';
import { EtcdSnapshotFile } from '../../storage/etcd/snapshot-file.ts';
import { ExpectedKeys } from './expected-keys.ts';

export interface SnapshotContent {
	readonly expected: ExpectedKeys;
	readonly isAuthEnabled: boolean;
}

/** Between the steps, the process reads etcd's watch and handles signals. */
const STEP_RECORDS = 200;

export async function readSnapshot(path: string, progress: (records: number) => void): Promise<SnapshotContent> {
	const file = new EtcdSnapshotFile(path);
	try {
		const reader = new BboltFileReader(file);
		const expected = new ExpectedKeys();
		let revision = 0;
		let records = 0;
		for (const entry of reader.entries('key')) {
			const bumped = toBumpedRevision(entry);
			if (bumped === null) {
				const { main, tombstone, kv } = toRecord(entry, null);
				expected.apply({ ...kv, isDeletion: tombstone });
				revision = main;
			} else {
				revision = bumped;
			}
			if (++records % STEP_RECORDS === 0) {
				progress(records);
				await nextIteration();
			}
		}
		expected.snapshotRevision = storeRevisionOf(reader, { revision });
		return { expected, isAuthEnabled: readEtcdAuth(reader)?.enabled === true };
	} finally {
		file.close();
	}
}
