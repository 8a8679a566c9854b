/**
 * The flush of a large turn's record, off the thread: whether one is under way, and who waits for its end. A small turn is flushed at once, since to
 * go to another thread and back takes longer than most flushes; of a large one the thread has better things to do than to wait for the disk, and so has a
 * leader's, which the followers' words reach meanwhile.
 * Used by the journal's store alone, which writes no record while one is under way.
 */
import { assert } from '../../base/assert.ts';
import type { LogBatch } from '../log-store.ts';
import { type PlacedRecord, type SegmentFiles, writeParts } from './segment-files.ts';

export interface LateFlushOptions {
	/** A turn of so many entries, or of so many bytes of payloads, is a large one. */
	readonly flushOffAtEntries: number;
	readonly flushOffAtBytes: number;
}

/** For so many turns after one of several entries, others are likely to ask meanwhile. Then a part of the bytes is enough. */
const SHARED_TURNS = 8;
const SHARED_BYTES_PART = 1 / 4;

export class LateFlush {
	readonly #options: LateFlushOptions;
	readonly #files: SegmentFiles;
	#sharedTurnsLeft = 0;
	#isUnderWay = false;
	#whenOver: (() => void) | null = null;

	constructor(options: LateFlushOptions, files: SegmentFiles) {
		this.#options = options;
		this.#files = files;
	}

	get isUnderWay(): boolean {
		return this.#isUnderWay;
	}

	/** To be asked once of each turn. */
	isLargeTurn(batches: readonly LogBatch[]): boolean {
		const { flushOffAtEntries, flushOffAtBytes } = this.#options;
		let entries = 0;
		let bytes = 0;
		for (const { entries: columns } of batches) {
			entries += columns.terms.length;
			if (entries >= flushOffAtEntries) {
				break;
			}
			for (const payload of columns.payloads) {
				bytes += payload.length;
			}
		}
		const isShared = this.#sharedTurnsLeft > 0;
		this.#sharedTurnsLeft = entries > 1 ? SHARED_TURNS : Math.max(0, this.#sharedTurnsLeft - 1);
		return entries >= flushOffAtEntries || bytes >= (isShared ? SHARED_BYTES_PART : 1) * flushOffAtBytes;
	}

	/** Writes the record too. If it fails, done is never called, and it is under way for ever: nothing is written any more. */
	begin(record: PlacedRecord, done: () => void): void {
		assert(!this.#isUnderWay, 'one flush is under way at a time');
		this.#isUnderWay = true;
		const end = (): void => {
			this.#isUnderWay = false;
			done();
			const work = this.#whenOver;
			this.#whenOver = null;
			work?.();
		};
		// A record has several parts if it has a large payload.
		if (record.parts.length === 1 || this.#files.writeOff?.(record, end) !== true) {
			writeParts(this.#files, record);
			this.#files.flushOff(record.id, end);
		}
	}

	/** Does the work when none is under way: at once, or at the end of the one that is. */
	whenOver(work: () => void): void {
		assert(this.#whenOver === null, 'one waits for the end of a flush');
		if (this.#isUnderWay) {
			this.#whenOver = work;
		} else {
			work();
		}
	}
}
