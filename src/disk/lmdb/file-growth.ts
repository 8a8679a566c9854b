/**
 * Memory for the pages that a data file is about to grow by, found by another thread. A commit of large values spends most of its time while the kernel
 * finds and clears it, and every request waits for that. So the file gets a hole at its end, which a thread of the pool reads: the commit then writes
 * over pages that are there. Nothing is written here, and LMDB takes a file that is longer than its pages. It is a hint: what fails is left undone.
 */
import fs from 'node:fs';
import { readNewerMetaPage, treeRecordsOf } from './meta-page.ts';
import { PAGE_BYTES } from './views.ts';

/** The calls that it makes beside those of the commit's meta page; tests put others in their place. */
export type GrowthSystem = Pick<typeof fs, 'ftruncateSync'> & {
	read(descriptor: number, into: Uint8Array, lo: number, bytes: number, at: number, done: (error: Error | null) => void): void;
};

/** Large values of less than this together are not worth a look. */
const STEP_BYTES = 2 ** 19;
/** Beyond what is committed: the next values come before a thread could begin. */
const AHEAD_BYTES = 8 * 2 ** 20;
const AHEAD_BYTES_MAX = 32 * 2 ** 20;
const READ_BYTES = 2 ** 20;

export class FileGrowth {
	readonly #file: string;
	readonly #system: GrowthSystem;
	#descriptor: number | null = null;
	#scratch: Uint8Array | null = null;
	/** Bytes of large values in all, when it looked last. */
	#lookedAt = 0;
	/** The file is read up to the first, and is to be up to the second. */
	#readTo = 0;
	#wantedTo = 0;
	#isReading = false;
	#isOver = false;

	constructor(file: string, system: GrowthSystem = fs) {
		this.#file = file;
		this.#system = system;
	}

	/** So many bytes of large values were put since the engine was opened. On the writer's thread: no commit makes the file longer meanwhile. */
	written(largeBytes: number): void {
		if (largeBytes - this.#lookedAt >= STEP_BYTES && !this.#isOver) {
			this.#lookedAt = largeBytes;
			this.#tryToExtend(AHEAD_BYTES);
		}
	}

	/** Reading needs a core too, which a burst has use for: so what another one of this size needs is read now. On the writer's thread. */
	burstIsOver(bytes: number): void {
		if (!this.#isOver) {
			this.#tryToExtend(Math.min(AHEAD_BYTES + READ_BYTES * Math.ceil(bytes / READ_BYTES), AHEAD_BYTES_MAX));
		}
	}

	close(): void {
		this.#isOver = true;
		if (this.#descriptor !== null && !this.#isReading) {
			fs.closeSync(this.#descriptor);
			this.#descriptor = null;
		}
	}

	#tryToExtend(aheadBytes: number): void {
		try {
			this.#extend(aheadBytes);
		} catch {
			// A limit of the file's size, say. The commit meets it too, and says so.
			this.close();
		}
	}

	#extend(aheadBytes: number): void {
		this.#descriptor ??= fs.openSync(this.#file, 'r+');
		const descriptor = this.#descriptor;
		const end = (treeRecordsOf(readNewerMetaPage(descriptor, this.#file)).lastPage + 1) * PAGE_BYTES;
		this.#readTo = Math.max(this.#readTo, end);
		this.#wantedTo = end + aheadBytes;
		// Invariant: the file never becomes shorter.
		if (fs.fstatSync(descriptor).size < this.#wantedTo) {
			this.#system.ftruncateSync(descriptor, this.#wantedTo);
		}
		this.#readOn(descriptor);
	}

	#readOn(descriptor: number): void {
		if (this.#isReading || this.#readTo + READ_BYTES > this.#wantedTo) {
			return;
		}
		const at = this.#readTo;
		this.#readTo += READ_BYTES;
		this.#isReading = true;
		this.#scratch ??= new Uint8Array(READ_BYTES);
		this.#system.read(descriptor, this.#scratch, 0, READ_BYTES, at, (error) => {
			this.#isReading = false;
			if (error !== null || this.#isOver) {
				this.close();
			} else {
				this.#readOn(descriptor);
			}
		});
	}
}
