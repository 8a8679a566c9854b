/**
 * Serves Snapshot requests on an API worker: a background thread writes the file while the worker streams it. The file is unlinked once open, so its
 * space is freed when the stream ends, the client disconnects or the process exits. Files left by a crash are removed at startup.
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
		const { store, offload } = this.#ports;
		this.#created += 1;
		const file = path.join(directory, `export-${workerId}-${this.#created}.spool`);
		const job: Job = { result: null };
		const log = (error: unknown): void => this.#log(progress, file, error);
		try {
			const finished = offload({ kind: 'export_snapshot', store: store.path, file, progress: progress.memory }).then((result) => {
				job.result = result;
				if (!result.ok) {
					log(result.reason);
				}
			});
			while (progress.written === 0 && job.result === null) {
				await Promise.race([finished, progress.waitForProgress(0)]);
			}
			if (progress.written === 0) {
				return null;
			}
			const handle = await open(file, 'r');
			await rm(file);
			return new OpenSnapshot({ handle, progress, job, finished, closed: () => (this.#open -= 1) });
		} catch (error) {
			log(error);
			return null;
		}
	}

	#log(progress: ExportProgress, file: string, error: unknown): void {
		if (progress.isWanted) {
			const reason = reasonOf(error);
			this.#ports.logger.log('error', 'failed to write a snapshot for a client', { path: file, reason });
		}
	}
}

interface Job {
	/** Null while the file is being written. */
	result: OffloadResult | null;
}

interface OpenSnapshotParts {
	readonly handle: FileHandle;
	readonly progress: ExportProgress;
	readonly job: Job;
	/** Resolves when the job finishes. */
	readonly finished: Promise<void>;
	readonly closed: () => void;
}

class OpenSnapshot implements SnapshotFile {
	readonly size: number;
	readonly #parts: OpenSnapshotParts;
	#at = 0;
	#isClosed = false;

	constructor(parts: OpenSnapshotParts) {
		this.#parts = parts;
		this.size = parts.progress.size;
	}

	read(into: Uint8Array, done: (count: number | null) => void): void {
		void this.#read(into).then(done);
	}

	digest(): Uint8Array {
		const { result } = this.#parts.job;
		assert(result?.ok === true, 'digest requested before the export finished');
		return Buffer.from(result.text, 'hex');
	}

	close(): void {
		if (!this.#isClosed) {
			this.#isClosed = true;
			this.#parts.progress.cancel();
			this.#parts.closed();
			void this.#parts.handle.close();
		}
	}

	async #read(into: Uint8Array): Promise<number | null> {
		const { handle, progress, job, finished } = this.#parts;
		while (progress.written === this.#at && job.result === null) {
			await Promise.race([finished, progress.waitForProgress(this.#at)]);
		}
		const count = Math.min(into.length, progress.written - this.#at);
		if (count === 0) {
			return job.result?.ok === true ? 0 : null;
		}
		try {
			const { bytesRead } = await handle.read(into, 0, count, this.#at);
			this.#at += bytesRead;
			return bytesRead === 0 ? null : bytesRead;
		} catch {
			return null;
		}
	}
}
