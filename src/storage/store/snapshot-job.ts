/** Writes a snapshot of one LMDB commit on a background thread. It reads the data file directly, while the store actor keeps the commit pinned. */
import fs from 'node:fs';
import { FatalError } from '../../base/exit-codes.ts';
import type { OffloadResult, WriteSnapshotJob } from '../../protocol/offload-jobs.ts';
import { useNativeChecksums } from '../fs/crc32.ts';
import { ExportProgress } from '../fs/export-progress.ts';
import { disableFsync } from '../fs/fsync.ts';
import { LmdbFileView } from '../lmdb/file-view.ts';
import { parseMetaPage } from '../lmdb/meta-page.ts';
import type { VisitRecord } from '../lmdb/walk.ts';
import { asStoreDamage } from './check.ts';
import { writeSnapshot } from './snapshot-writer.ts';

/** `check` must throw a FatalError on a corrupt record. Rejects after a disk error, which fails only the snapshot. */
export async function runSnapshotJob(job: WriteSnapshotJob, check: VisitRecord = () => {}): Promise<OffloadResult> {
	const { dataFile, header } = job;
	useNativeChecksums();
	if (job.isFsyncDisabled) {
		disableFsync();
	}
	const progress = new ExportProgress(job.progress);
	const wrote = (bytes: number): boolean => {
		progress.wrote(bytes, bytes);
		return progress.isWanted;
	};
	const descriptor = fs.openSync(dataFile, 'r');
	try {
		const view = new LmdbFileView(descriptor, dataFile, header.trees, parseMetaPage(Buffer.from(job.metaPage), dataFile));
		const isComplete = await writeSnapshot(job.file, view, header, { check, wrote });
		return isComplete ? { ok: true, text: '' } : { ok: false, reason: 'canceled' };
	} catch (error) {
		const damage = asStoreDamage(error, dataFile);
		if (damage instanceof FatalError) {
			return { ok: false, reason: damage.message, fatal: damage.reason };
		}
		throw error;
	} finally {
		fs.closeSync(descriptor);
	}
}
