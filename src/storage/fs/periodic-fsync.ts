/**
 * Fsyncs a large file in small portions while it is being written. Otherwise its dirty pages accumulate, and the WAL's fsyncs on the same disk wait
 * behind the kernel's write-back or one large final fsync. Writing continues during an fsync, so at most two portions are not on the disk.
 */

const PORTION_BYTES = 4 * 2 ** 20;

export class PeriodicFsync {
	readonly #fsync: () => Promise<void>;
	#running: Promise<void> = Promise.resolve();
	#unsyncedBytes = 0;

	constructor(fsync: () => Promise<void>) {
		this.#fsync = fsync;
	}

	/** The writer must await this call after each write. Rejects if an earlier fsync failed. */
	async wrote(bytes: number): Promise<void> {
		this.#unsyncedBytes += bytes;
		if (this.#unsyncedBytes >= PORTION_BYTES) {
			await this.#running;
			this.#unsyncedBytes = 0;
			this.#running = this.#fsync();
			// A failure is reported by the next call, and must not count as an unhandled rejection until then.
			this.#running.catch(() => {});
		}
	}

	/** Waits for the running fsync, and rejects if it failed. Must be awaited before the file is closed. The last portion is not fsynced. */
	settle(): Promise<void> {
		return this.#running;
	}
}
