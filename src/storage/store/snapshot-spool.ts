/**
 * The store actor's side of writing a snapshot for another member. A background thread does the work (snapshot-job.ts), so that requests do not wait
 * for its page faults and checksums. This class pins the commit for that time, so that LMDB does not reuse its pages.
 */
import { rm } from 'node:fs/promises';
import { FatalError } from '../../base/exit-codes.ts';
import { reasonOf } from '../../base/reason.ts';
import type { OffloadResult, WriteSnapshotJob } from '../../protocol/offload-jobs.ts';
import { ExportProgress } from '../fs/export-progress.ts';
import { isFsyncDisabled } from '../fs/fsync.ts';
import type { PinnedCommit } from './generation.ts';
import type { SnapshotHeader } from './snapshot-format.ts';

export type RunSnapshotJob = (job: WriteSnapshotJob) => Promise<OffloadResult>;

const REPORT_MILLISECONDS = 1_000;

export class SnapshotSpool {
	readonly #progress = new ExportProgress();
	readonly #job: WriteSnapshotJob;
	#commit: PinnedCommit | null;

	/** Takes ownership of `commit`. */
	constructor(file: string, commit: PinnedCommit, header: SnapshotHeader) {
		this.#commit = commit;
		const source = { dataFile: commit.dataFile, metaPage: commit.meta.bytes };
		this.#job = { kind: 'write_snapshot', ...source, header, file, isFsyncDisabled: isFsyncDisabled(), progress: this.#progress.memory };
	}

	/** Returns null if the file is complete, or else the reason why there is no file. Throws FatalError if the store is corrupt. */
	async run(runJob: RunSnapshotJob, report: (bytes: number) => void): Promise<string | null> {
		const timer = setInterval(() => report(this.#progress.written), REPORT_MILLISECONDS).unref();
		const result = await runJob(this.#job).catch((error: unknown): OffloadResult => ({ ok: false, reason: reasonOf(error) }));
		clearInterval(timer);
		const isCanceled = this.#commit === null;
		this.cancel();
		if (result.ok && !isCanceled) {
			return null;
		}
		await rm(this.#job.file, { force: true });
		if (result.ok || isCanceled) {
			// The job may have read pages that LMDB had already reused, so its result means nothing.
			return 'canceled';
		}
		if (result.fatal !== undefined) {
			throw new FatalError(result.fatal, result.reason);
		}
		return result.reason;
	}

	/** Releases the commit immediately, and asks the job to stop. */
	cancel(): void {
		this.#progress.cancel();
		this.#commit?.release();
		this.#commit = null;
	}
}
