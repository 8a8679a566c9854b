/**
 * Limits the pages that the store may dirty between the starts of two checkpoints, according to the free disk space. LMDB copies each page that it
 * changes, and can reuse the original only after later checkpoints. Without a limit, even work that only deletes would fill a nearly full disk.
 *
 * Up to three intervals take space at once: the current one, that of the running checkpoint, and the last LMDB commit of the durable checkpoint.
 */
import { type FileSystemSpace, freeBytesOf, headroomBytesOf, isCopyOnWrite } from '../fs/full-disk.ts';

export interface SpaceBudgetPorts {
	/** Monotonic milliseconds. */
	readonly now: () => number;
	/** Returns null if the free space is unknown. */
	readonly space: () => FileSystemSpace | null;
	/** Returns the size of the free pages that LMDB can reuse now. It may stop counting at `bytesMax`. */
	readonly reusableBytes: (bytesMax: number) => number;
	/** True if a read transaction, such as that of a snapshot, is older than the durable checkpoint. Checkpoints then make no pages reusable. */
	readonly hasOldReader: () => boolean;
}

/** Background work gets this share of a limit. It then stops before entries have to wait, and its removals may dirty more than was estimated. */
export const SWEEP_SHARE = 1 / 4;
const FREE_SPACE_SHARE = 1 / 8;
/** This much is always allowed, so that the store either makes progress or reports a full disk. */
const INTERVAL_BYTES_MIN = 512 * 2 ** 10;
/** With less free space, background work waits for old readers. */
const RESERVED_BYTES = 16 * 2 ** 20;
/** Counting reusable pages takes time, so they are counted only until the available space reaches this size. */
const COUNTED_BYTES_MAX = 256 * 2 ** 20;
const MEASURE_MILLISECONDS = 50;

export class SpaceBudget {
	readonly #ports: SpaceBudgetPorts;
	#measuredAt = Number.NEGATIVE_INFINITY;
	#intervalBytesMax = 0;
	#isHeldByReader = false;
	#isLow = false;
	#freeBytes = Number.POSITIVE_INFINITY;

	constructor(ports: SpaceBudgetPorts) {
		this.#ports = ports;
	}

	/** True if background work must wait until a reader has finished. */
	get isHeldByReader(): boolean {
		this.#maybeMeasure();
		return this.#isHeldByReader;
	}

	/** True if the free disk space is below the safety margin. */
	get isLow(): boolean {
		this.#maybeMeasure();
		return this.#isLow;
	}

	/** Infinity if it is unknown. */
	get freeBytes(): number {
		this.#maybeMeasure();
		return this.#freeBytes;
	}

	/** Must be called when a checkpoint begins, so that no interval uses the limit of an earlier one. */
	renew(): void {
		this.#measuredAt = Number.NEGATIVE_INFINITY;
	}

	isSpent(dirtiedBytes: number): boolean {
		if (dirtiedBytes <= INTERVAL_BYTES_MIN) {
			return false;
		}
		this.#maybeMeasure();
		return dirtiedBytes > this.#intervalBytesMax;
	}

	isSpentForSweep(dirtiedBytes: number): boolean {
		return this.isSpent(dirtiedBytes / SWEEP_SHARE);
	}

	#availableBytes(space: FileSystemSpace): number {
		const free = freeBytesOf(space);
		return free >= COUNTED_BYTES_MAX || isCopyOnWrite(space) ? free : free + this.#ports.reusableBytes(COUNTED_BYTES_MAX - free);
	}

	#maybeMeasure(): void {
		const now = this.#ports.now();
		if (now - this.#measuredAt >= MEASURE_MILLISECONDS) {
			const space = this.#ports.space();
			const bytes = space === null ? Number.POSITIVE_INFINITY : this.#availableBytes(space);
			this.#measuredAt = now;
			this.#intervalBytesMax = FREE_SPACE_SHARE * bytes;
			this.#freeBytes = space === null ? Number.POSITIVE_INFINITY : freeBytesOf(space);
			this.#isLow = space !== null && headroomBytesOf(space) < 0;
			this.#isHeldByReader = bytes < RESERVED_BYTES && this.#ports.hasOldReader();
		}
	}
}
