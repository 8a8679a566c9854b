/**
 * Applies the whole log to the store in a copied data directory, then discards the applied entries. Members that join later therefore receive a
 * snapshot instead of old entries. This makes it safe to bump the store's revision without a log entry.
 */

import { BatchResponses } from '../../actors/store/batch-responses.ts';
import { StoreEntries } from '../../actors/store/entries.ts';
import { StoreMeter } from '../../actors/store/metrics.ts';
import { assert } from '../../base/assert.ts';
import type { Index } from '../../base/brand.ts';
import { SILENT } from '../../protocol/interfaces/logger.ts';
import { isWritable, readMigration } from '../../state/migration/record.ts';
import { beginCompaction } from '../../state/mvcc/compaction.ts';
import { appliedPoint, readStoreState, writeStoreState } from '../../state/mvcc/store-state.ts';
import { startLogAfter } from '../../storage/data-dir/forced-cluster.ts';
import { openDaemonStore } from '../../storage/store/daemon-store.ts';
import { openReadOnlyLog } from '../../storage/wal/files/read-only-log.ts';
import { NO_BOOT, READ_BYTES } from './replay.ts';
import type { Survivor } from './survivor.ts';

/**
 * A nonzero `bumpRevision` increases the revision by that amount and compacts all earlier history. Returns the amount, which is 0 if the store still
 * follows the revisions of etcd in a migration. Durable on return.
 */
export function applyLogToCopy(copy: string, { last, applied, mustReset }: Survivor, bumpRevision: number): number {
	const ports = { executor: { run: (work: () => void) => work() }, now: () => performance.now(), logger: SILENT };
	const opened = openReadOnlyLog(copy);
	assert(opened !== null, () => `${copy} has no log`);
	const store = openDaemonStore(copy, false, ports);
	let bump = 0;
	try {
		const entries = new StoreEntries({ id: '0', boot: NO_BOOT }, SILENT, new StoreMeter(process.uptime));
		store.engine.read((view) => entries.reopen(view));
		for (let next = applied.index + 1; next <= last.index;) {
			const columns = opened.log.read(next as Index, (last.index + 1) as Index, READ_BYTES);
			store.engine.write((view) => entries.execute(view, [columns], new BatchResponses(1)));
			next += columns.terms.length;
			if (store.isCheckpointDue()) {
				store.checkpointNow(store.engine.read(appliedPoint));
			}
		}
		bump = isWritable(store.engine.read(readMigration)) ? bumpRevision : 0;
		if (bump > 0) {
			store.engine.write((view) => {
				const state = readStoreState(view);
				state.revision += bump;
				beginCompaction(state, state.revision);
				writeStoreState(view, state);
			});
		}
		store.checkpointNow(last);
	} finally {
		store.close();
		opened.close();
	}
	startLogAfter(copy, last, mustReset);
	return bump;
}
