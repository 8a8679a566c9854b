/**
 * One online defragmentation, from the first copied record to the deletion of the old file. A crash at any step leaves one whole store:
 *
 *   copying    The copy is built beside the store. Recovery ignores it, and startup deletes it.
 *   switched   The member works on the copy. CURRENT still names the former generation. The log keeps all entries after that generation's
 *              checkpoint, so the member can recover from it after a crash.
 *   adopted    The copy has a durable checkpoint, and CURRENT names it. The former generation is deleted once its readers have moved.
 */
import { FatalError } from '../../base/exit-codes.ts';
import type { DefragmentFailure } from '../../protocol/defragment-messages.ts';
import type { WorkSlice } from '../../protocol/interfaces/work-slice.ts';
import { asDiskFault, removeInBackground } from '../fs/durable-files.ts';
import { copyBytesMaxAt, isDiskFull } from '../fs/full-disk.ts';
import { oncePerInterval } from '../fs/snapshot-progress.ts';
import { storeSizesOf } from '../lmdb/store-sizes.ts';
import type { StoreCurrent } from './current.ts';
import type { GenerationOptions, StoreGeneration } from './generation.ts';
import { runJob } from './jobs.ts';
import { OnlineCopy } from './online-copy.ts';

interface Former {
	readonly number: number;
	readonly store: StoreGeneration;
}

interface Next {
	readonly number: number;
	readonly options: GenerationOptions;
}

export class DefragmentRun {
	readonly number: number;
	readonly #former: Former;
	readonly #options: GenerationOptions;
	readonly #currentFile: StoreCurrent;
	readonly #copy: OnlineCopy;
	readonly #began: number;
	readonly #formerFileBytes: number;
	readonly #logProgress: () => void;
	#phase: 'copying' | 'interrupted' | 'switched' | 'adopted' | 'ended' = 'copying';
	#isReady = false;
	#retired: (() => void) | null = null;

	/** Fails if the disk has no space for the copy. */
	static begin(former: Former, next: Next, currentFile: StoreCurrent): DefragmentRun | DefragmentFailure {
		const sizes = storeSizesOf(former.store.engine);
		const { usedBytes } = sizes;
		const bytesMax = copyBytesMaxAt(currentFile.directory, sizes) ?? usedBytes;
		if (bytesMax < usedBytes) {
			return { isDiskFull: true, text: `the copy needs ${usedBytes} bytes of disk space, but only ${bytesMax} are available` };
		}
		try {
			return new DefragmentRun(former, next, currentFile);
		} catch (error) {
			void removeInBackground(next.options.directory, next.options.logger);
			return toFailure(error);
		}
	}

	private constructor(former: Former, { number, options }: Next, currentFile: StoreCurrent) {
		this.number = number;
		this.#former = former;
		this.#options = options;
		this.#currentFile = currentFile;
		this.#began = options.now();
		const { fileBytes, usedBytes } = former.store.engine.sizes();
		this.#formerFileBytes = fileBytes;
		this.#logProgress = oncePerInterval(() => {
			options.logger.log('info', 'still defragmenting', { 'copied-bytes': this.#copy.copiedBytes, 'db-size-in-use-bytes': usedBytes });
		}, options.now);
		this.#copy = new OnlineCopy(former.store.engine, options);
		options.logger.log('info', 'defragmenting', { 'current-db-size-bytes': fileBytes, 'current-db-size-in-use-bytes': usedBytes });
	}

	/** The generation that this run will delete, or null if the run has been given up. */
	get formerNumber(): number | null {
		return this.#phase === 'interrupted' ? null : this.#former.number;
	}

	/** The generation that a restart would open, while the member already works on the copy. Null in all other phases. */
	get recoveryStore(): StoreGeneration | null {
		return this.#phase === 'switched' ? this.#former.store : null;
	}

	/** True while a complete copy waits for the switch. */
	get isReady(): boolean {
		return this.#phase === 'copying' && this.#isReady;
	}

	/** Returns the new generation once the caller must use it in place of the former one. */
	copySlice(slice: WorkSlice, maySwitch: boolean): 'copying' | StoreGeneration | DefragmentFailure {
		if (this.#phase === 'interrupted') {
			return { isDiskFull: false, text: 'the member is installing a snapshot, which replaces the store' };
		}
		const isSwitchPossible = maySwitch && !this.#former.store.isCheckpointing;
		let isEqual = true;
		try {
			this.#isReady = this.#copy.step(slice);
			isEqual = !(this.#isReady && isSwitchPossible) || this.#copy.finish();
		} catch (error) {
			const failure = toFailure(error);
			this.interrupt();
			return failure;
		}
		this.#logProgress();
		if (!this.#isReady || !isSwitchPossible) {
			return 'copying';
		}
		if (!isEqual) {
			this.interrupt();
			return { isDiskFull: false, text: 'the copy does not have as many records as the store, which may be damaged' };
		}
		this.#phase = 'switched';
		return this.#copy.target;
	}

	/** Gives up the copy, unless it is already in use. */
	interrupt(): void {
		if (this.#phase === 'copying') {
			this.#phase = 'interrupted';
			this.#copy.abandon();
			void removeInBackground(this.#options.directory, this.#options.logger);
		}
	}

	/** Called after each durable checkpoint. If CURRENT does not name the copy in use yet, updates it and calls `done`. Otherwise returns false. */
	adoptInBackground(done: () => void): boolean {
		if (this.#phase !== 'switched') {
			return false;
		}
		const { executor } = this.#options;
		runJob(executor, async () => {
			try {
				await this.#currentFile.writeInBackground(this.number, () => this.#phase === 'switched');
			} catch (error) {
				if (this.#phase === 'switched') {
					throw asDiskFault(error, 'switching to the defragmented store');
				}
			}
			executor.run(() => {
				this.superseded();
				done();
			});
		});
		return true;
	}

	/** The synchronous form of adoptInBackground. */
	adoptNow(): void {
		if (this.#phase === 'switched') {
			try {
				this.#currentFile.write(this.number);
			} catch (error) {
				throw asDiskFault(error, 'switching to the defragmented store');
			}
			this.superseded();
		}
	}

	/** Called when CURRENT durably names a later generation than the former one: the copy, or an installed snapshot. */
	superseded(): void {
		if (this.#phase === 'switched') {
			this.#phase = 'adopted';
			this.#maybeDelete();
		}
	}

	retire(done: () => void): void {
		this.#retired = done;
		this.#maybeDelete();
	}

	/** Called at shutdown. The next startup deletes whichever generation CURRENT does not name. */
	close(): void {
		if (this.#phase === 'copying') {
			this.#copy.abandon();
		} else if (this.#phase === 'switched' || this.#phase === 'adopted') {
			this.#former.store.close();
		}
		this.#phase = 'ended';
		this.#retired = null;
	}

	#maybeDelete(): void {
		if (this.#phase !== 'adopted' || this.#retired === null) {
			return;
		}
		this.#phase = 'ended';
		this.#former.store.close();
		const { executor, logger, now } = this.#options;
		const path = this.#currentFile.pathOf(this.#former.number);
		runJob(executor, async () => {
			await removeInBackground(path, logger);
			const took = `${Math.round(now() - this.#began)}ms`;
			logger.log('info', 'finished defragmenting', { 'former-db-size-bytes': this.#formerFileBytes, took });
			executor.run(() => this.#retired?.());
		});
	}
}

/** Only a full disk leaves the member able to continue. Any other error is rethrown. */
function toFailure(error: unknown): DefragmentFailure {
	if (isDiskFull(error) || (error instanceof FatalError && error.reason === 'disk_full')) {
		return { isDiskFull: true, text: 'the disk filled up during the copy' };
	}
	throw asDiskFault(error, 'defragmenting');
}
