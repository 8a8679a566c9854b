/**
 * Serves Snapshot requests on an API worker: a background thread writes the file while the worker streams it. The file is removed when the stream
 * ends or the client disconnects. Files left by an exit or a crash are removed at startup.
 */
import { type FileHandle, open, rm } from 'node:fs/promises';
import path from 'node:path';
import { assert } from '../../base/assert.ts';
import { CODES } from '../../base/error-codes.ts';
import { reasonOf } from '../../base/reason.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import type { SnapshotExports, SnapshotFile } from '../../protocol/interfaces/snapshot-exports.ts';
import type { ExportSnapshotJob, OffloadResult } from '../../protocol/offload-jobs.ts';
import { ExportProgress } from '../fs/export-progress.ts';

export interface WorkerSnapshotOptions {
	/** The directory for temporary export files. */
	readonly directory: string;
	readonly workerId: number;
}

export interface WorkerSnapshotPorts {
	/** The worker's store. The background thread opens its own reader at `path`. */
	readonly store: { readonly path: string };
	readonly offload: (job: ExportSnapshotJob) => Promise<OffloadResult>;
	readonly logger: Logger;
}

interface Job {
	readonly progress: ExportProgress;
	/** Resolves when the job finishes. */
	readonly finished: Promise<void>;
	/** Null while the file is being written. */
	result: OffloadResult | null;
}

/** Maximum number of concurrent exports per worker. Each export needs a file as large as the uncompressed store. */
const OPEN_MAX = 4;

export class WorkerSnapshotExports implements SnapshotExports {
	readonly #options: WorkerSnapshotOptions;
	readonly #ports: WorkerSnapshotPorts;
	#created = 0;
	#open = 0;

	constructor(options: WorkerSnapshotOptions, ports: WorkerSnapshotPorts) {
		this.#options = options;
		this.#ports = ports;
	}

	begin(done: (outcome: SnapshotFile | number) => void): () => void {
		if (this.#open === OPEN_MAX) {
			done(CODES.too_many_requests.code);
			return () => {};
		}
		this.#open += 1;
		const progress = new ExportProgress();
		void this.#create(progress).then((file) => {
			if (file !== null && progress.isWanted) {
				done(file);
				return;
			}
			if (file === null) {
				this.#open -= 1;
			} else {
				file.close();
			}
			if (progress.isWanted) {
				done(CODES.snapshot_failed.code);
			}
		});
		return () => progress.cancel();
	}

	/** Resolves as soon as the file is readable, or with null if the export failed (which is logged) or was canceled. */
	async #create(progress: ExportProgress): Promise<SnapshotFile | null> {
		const { directory, workerId } = this.#options;
		const { store, offload, logger } = this.#ports;
		this.#created += 1;
		const file = path.join(directory, `export-${workerId}-${this.#created}.spool`);
		const log = (error: unknown): void => {
			if (progress.isWanted) {
				logger.log('error', 'failed to write a snapshot for a client', { path: file, reason: reasonOf(error) });
			}
		};
		try {
			const finished = offload({ kind: 'export_snapshot', store: store.path, file, progress: progress.memory }).then((result) => {
				job.result = result;
				if (!result.ok) {
					log(result.reason);
				}
			});
			const job: Job = { progress, finished, result: null };
			await waitForMore(job, 0);
			if (progress.written === 0) {
				return null;
			}
			const handle = await open(file, 'r');
			// The file keeps its name while it is read, so that it counts as a temporary file (fs/store-headroom.ts).
			return streamOf(handle, job, () => {
				this.#open -= 1;
				rm(file, { force: true }).catch(log);
			});
		} catch (error) {
			log(error);
			return null;
		}
	}
}

/** `closed` is called once. */
function streamOf(handle: FileHandle, job: Job, closed: () => void): SnapshotFile {
	const { progress } = job;
	let at = 0;
	let isClosed = false;
	const read = async (into: Uint8Array): Promise<number | null> => {
		await waitForMore(job, at);
		const count = Math.min(into.length, progress.written - at);
		if (count === 0) {
			return job.result?.ok === true ? 0 : null;
		}
		const { bytesRead } = await handle.read(into, 0, count, at).catch(() => ({ bytesRead: 0 }));
		at += bytesRead;
		return bytesRead === 0 ? null : bytesRead;
	};
	return {
		size: progress.size,
		read: (into, done) => void read(into).then(done),
		digest() {
			assert(job.result?.ok === true, 'digest requested before the export finished');
			return Buffer.from(job.result.text, 'hex');
		},
		close() {
			if (!isClosed) {
				isClosed = true;
				progress.cancel();
				closed();
				void handle.close();
			}
		},
	};
}

/** Resolves once the file has more than `bytes`, or the job has finished. */
async function waitForMore(job: Job, bytes: number): Promise<void> {
	while (job.progress.written === bytes && job.result === null) {
		await Promise.race([job.finished, job.progress.waitForProgress(bytes)]);
	}
}
