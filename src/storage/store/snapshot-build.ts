/**
 * Builds a new generation of the store from a snapshot file, which may still be arriving.
 *
 * Invariant: the generation gets no checkpoint before `complete` is called, which happens only after Raft has accepted the whole snapshot. Until then
 * the build can be canceled at any time, and a restart deletes its directory.
 */
import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { assert } from '../../base/assert.ts';
import { FatalError } from '../../base/exit-codes.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import type { AppliedPoint, ArrivingSnapshot } from '../../protocol/interfaces/store-environment.ts';
import { asDiskFault, isMissing } from '../fs/durable-files.ts';
import { headroomBytesAt } from '../fs/full-disk.ts';
import { PeriodicFsync } from '../fs/periodic-fsync.ts';
import { logProgress, type ReportProgress } from '../fs/snapshot-progress.ts';
import type { StoreCurrent } from './current.ts';
import { type GenerationOptions, StoreGeneration } from './generation.ts';
import { runJob, runOnExecutor } from './jobs.ts';
import type { CheckpointMetrics } from './metrics.ts';
import { loadSnapshot } from './snapshot-install.ts';

const POLL_MILLISECONDS = 20;

export class SnapshotBuild {
	readonly number: number;
	readonly store: StoreGeneration;
	readonly #file: ArrivingSnapshot;
	readonly #options: GenerationOptions;
	readonly #currentFile: StoreCurrent;
	readonly #loaded: Promise<AppliedPoint | null>;
	readonly #beganAt = performance.now();
	#state: 'arriving' | 'accepted' | 'discarded' = 'arriving';
	#report: ReportProgress = () => {};

	/** Starts loading the file. Returns null if the disk is full. */
	static begin(file: ArrivingSnapshot, number: number, options: GenerationOptions, currentFile: StoreCurrent): SnapshotBuild | null {
		try {
			return new SnapshotBuild(file, number, options, currentFile);
		} catch (error) {
			logFullDiskOrThrow(error, file.path, options.logger);
			currentFile.remove(number);
			return null;
		}
	}

	private constructor(file: ArrivingSnapshot, number: number, options: GenerationOptions, currentFile: StoreCurrent) {
		this.number = number;
		this.#file = file;
		this.#options = options;
		this.#currentFile = currentFile;
		currentFile.remove(number);
		this.store = StoreGeneration.create(options);
		this.#loaded = this.#load();
		runJob(options.executor, async () => {
			if ((await this.#loaded) === null && this.#state === 'arriving') {
				this.discard();
			}
		});
	}

	isWaitingFor(path: string): boolean {
		return this.#state === 'arriving' && this.#file.path === path;
	}

	/** Loads the rest of the file, and checkpoints the generation. Returns false if the file is unusable or not the expected one, or if the disk is full. */
	async complete(expected: AppliedPoint, metrics: CheckpointMetrics): Promise<boolean> {
		assert(this.#state === 'arriving', () => `cannot complete a snapshot that is ${this.#state}`);
		this.#state = 'accepted';
		this.#report = logProgress(this.#options.logger, 'still installing a snapshot', expected.index, this.#options.now);
		const point = await this.#loaded;
		if (point?.index !== expected.index || point.term !== expected.term) {
			return false;
		}
		const fsyncBegan = performance.now();
		await this.#checkpoint(point);
		metrics.installed(this.#beganAt, fsyncBegan);
		return true;
	}

	/** Stops loading, and deletes the generation. It must not be called while `complete` is running. */
	discard(): void {
		if (this.#state !== 'discarded') {
			this.#state = 'discarded';
			this.store.discard();
			this.#currentFile.remove(this.number);
		}
	}

	/** Neither an unusable file nor a full disk is fatal, because the existing store is untouched. */
	async #load(): Promise<AppliedPoint | null> {
		const { executor, trees, logger } = this.#options;
		const { partialPath, path } = this.#file;
		const isCanceled = (): boolean => this.#state === 'discarded';
		const fsyncs = new PeriodicFsync(async () => (isCanceled() ? undefined : this.store.fsync()));
		let loadedBytes = 0;
		const loaded = async (bytes: number, totalBytes: number): Promise<void> => {
			await fsyncs.wrote(bytes - loadedBytes);
			loadedBytes = bytes;
			this.#report(bytes, totalBytes);
			this.#maybeAbandon();
		};
		const hooks = { loaded, isCanceled, waitForMore: () => this.#waitForMore() };
		const load = (from: string): Promise<AppliedPoint | null> => loadSnapshot(from, this.store.engine, trees, executor, hooks);
		try {
			// The file may have been renamed already.
			return await load(partialPath)
				.catch((error: unknown) => (isMissing(error) ? load(path) : Promise.reject(error)))
				.finally(() => fsyncs.settle());
		} catch (error) {
			if (!isMissing(error)) {
				logFullDiskOrThrow(error, path, logger);
			}
			return null;
		}
	}

	/** The waiting is bounded, because the file is deleted if its transfer expires or if Raft does not need it. */
	async #waitForMore(): Promise<boolean> {
		this.#maybeAbandon();
		if (this.#state !== 'arriving') {
			return false;
		}
		await sleep(POLL_MILLISECONDS);
		return true;
	}

	/** Until Raft has accepted the snapshot, the build must not take disk space that the transfer, the WAL or the current store needs. */
	#maybeAbandon(): void {
		if (this.#state !== 'arriving') {
			return;
		}
		const { partialPath, path } = this.#file;
		// In this order, a concurrent rename cannot hide the file.
		if (!existsSync(partialPath) && !existsSync(path)) {
			this.discard();
		} else if ((headroomBytesAt(this.#options.directory) ?? 1) <= 0) {
			this.#options.logger.log('warn', 'disk space is low; the snapshot will be loaded after its transfer', { path });
			this.discard();
		}
	}

	#checkpoint(point: AppliedPoint): Promise<AppliedPoint> {
		return new Promise((resolve, reject) => {
			runOnExecutor(this.#options.executor, () => {
				assert(this.store.startCheckpoint(point, resolve), 'the new generation has nothing to checkpoint');
			}).catch(reject);
		});
	}
}

function logFullDiskOrThrow(error: unknown, path: string, logger: Logger): void {
	const fault = asDiskFault(error, `loading the snapshot ${path}`);
	if (!(fault instanceof FatalError) || fault.reason !== 'disk_full') {
		throw fault;
	}
	logger.log('error', 'not enough disk space to install the snapshot', { path, error: fault.message });
}
