/**
 * Builds a compact copy of a running store in a new generation (base/engine-copy.ts). The copy is fsynced in small portions as it grows, because one
 * large fsync at the end would delay the WAL's fsyncs on the same disk.
 */
import { EngineCopy } from '../../base/engine-copy.ts';
import { FatalError } from '../../base/exit-codes.ts';
import type { WorkSlice } from '../../protocol/interfaces/work-slice.ts';
import { asDiskFault } from '../fs/durable-files.ts';
import { freeBytesAt, headroomBytesAt } from '../fs/full-disk.ts';
import type { LmdbEngine } from '../lmdb/engine.ts';
import { type GenerationOptions, StoreGeneration } from './generation.ts';

const COMMIT_BYTES = 2 ** 20;
const FSYNC_BYTES = 4 * 2 ** 20;
/** A complete copy is fsynced less often, because it cannot replace the store during an fsync. */
const WAITING_FSYNC_BYTES = 8 * FSYNC_BYTES;
/** The cursor waits while this much of the copy is not on the disk. */
const UNSYNCED_BYTES_MAX = 2 * FSYNC_BYTES;

export class OnlineCopy {
	readonly target: StoreGeneration;
	readonly #source: LmdbEngine;
	readonly #directory: string;
	readonly #copy: EngineCopy;
	/** Within the margin, the copy is given up once less than this is free: half of the free space at its start. */
	readonly #freeBytesMin: number;
	#committedBytes = 0;
	#syncedBytes = 0;
	#isSyncing = false;
	#syncError: unknown = null;

	constructor(source: LmdbEngine, options: GenerationOptions) {
		this.#source = source;
		this.#directory = options.directory;
		this.target = StoreGeneration.create(options);
		this.#freeBytesMin = (freeBytesAt(options.directory) ?? 0) / 2;
		this.#copy = new EngineCopy({ source, target: this.target.engine }, options.trees.length);
		source.observeWrites((tree, key, valueBytes) => this.#copy.written(tree, key, valueBytes));
	}

	get copiedBytes(): number {
		return this.#copy.writtenBytes;
	}

	/** Returns true if the copy now equals the source, and no fsync is running. Throws FatalError disk_full if the copy must be given up. */
	step(slice: WorkSlice): boolean {
		if (this.#syncError !== null) {
			throw asDiskFault(this.#syncError, `fsyncing ${this.#directory}`);
		}
		const copy = this.#copy;
		copy.refresh();
		if (copy.writtenBytes - this.#syncedBytes < UNSYNCED_BYTES_MAX) {
			copy.advance((records) => slice.isSpent(records));
		}
		if (copy.writtenBytes - this.#committedBytes >= COMMIT_BYTES) {
			// The member needs the remaining space more than the copy does.
			if ((headroomBytesAt(this.#directory) ?? 1) <= 0 && (freeBytesAt(this.#directory) ?? 0) <= this.#freeBytesMin) {
				throw new FatalError('disk_full', 'the disk is nearly full');
			}
			this.target.engine.commit();
			this.#committedBytes = copy.writtenBytes;
		}
		if (!this.#isSyncing && this.#committedBytes - this.#syncedBytes >= (copy.isComplete ? WAITING_FSYNC_BYTES : FSYNC_BYTES)) {
			this.#startFsync();
		}
		return copy.isComplete && !this.#isSyncing;
	}

	/** Ends the copying. Returns false if a tree of the copy has a different number of records than the original. */
	finish(): boolean {
		this.#source.observeWrites(null);
		this.#source.commit();
		this.target.engine.commit();
		return this.#source.recordCounts().join() === this.target.engine.recordCounts().join();
	}

	abandon(): void {
		this.#source.observeWrites(null);
		this.target.discard();
	}

	#startFsync(): void {
		const bytes = this.#committedBytes;
		this.#isSyncing = true;
		void this.target
			.fsync()
			.catch((error: unknown) => {
				this.#syncError = error;
			})
			.then(() => {
				this.#syncedBytes = bytes;
				this.#isSyncing = false;
			});
	}
}
