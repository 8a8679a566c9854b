/**
 * What one api lane sees of the store: the reader of the current generation, and how far it is known to have been applied.
 */
import { assert } from '../../base/assert.ts';
import { type Index, toIndex } from '../../base/brand.ts';
import type { EngineReader } from '../../base/engine.ts';
import { KeyCounts } from '../../mvcc/key-counts.ts';
import { ListCache } from '../../mvcc/list-cache.ts';
import type { RangeMemory } from '../../mvcc/list-reading.ts';
import { readStoreState } from '../../mvcc/store-state.ts';
import { type Clock, STANDING_CLOCK } from '../../ports/clock.ts';
import type { ReaderProvider } from '../../ports/reader-provider.ts';

/** The thread waits no longer for a commit: the store's disk hangs then. */
const COMMIT_SECONDS_MAX = 1;
/** The bound where the clock stands still. */
const LOOKS_MAX = 5_000_000;

export interface ListCacheOptions {
	/** What lists have read lately is kept, up to so much. */
	readonly listCacheBytes: number;
	/** What nobody reads for so long is let go. */
	readonly listCacheTicks: number;
}

export class LaneStore {
	readonly #readers: ReaderProvider;
	readonly #options: ListCacheOptions;
	readonly #clock: Clock;
	#reader: EngineReader | null = null;
	#generation = -1;
	#rangeMemory: RangeMemory;
	#ticks = 0;
	#applied = toIndex(0);
	/** Clients have been answered up to here. */
	#promised = toIndex(0);
	/** The promise that was waited for in vain. */
	#overdue = toIndex(0);
	#blockedSeconds = 0;

	constructor(readers: ReaderProvider, options: ListCacheOptions, clock: Clock = STANDING_CLOCK) {
		this.#clock = clock;
		this.#readers = readers;
		this.#options = options;
		this.#rangeMemory = this.#freshMemory();
	}

	/** Sees all that this lane has answered, unless isCommitOverdue. */
	get reader(): EngineReader {
		const reader = this.#opened;
		this.#awaitCommit();
		return reader;
	}

	/** Stays so until the store reports the commit. */
	get isCommitOverdue(): boolean {
		this.#awaitCommit();
		return this.#promised > this.#applied;
	}

	/** Seconds for which the thread has waited in vain since the last call. */
	takeBlockedSeconds(): number {
		const seconds = this.#blockedSeconds;
		this.#blockedSeconds = 0;
		return seconds;
	}

	/** The store commits on another thread what it has let us answer: some 100 us, once in a while. */
	#awaitCommit(): void {
		if (this.#promised <= this.#applied || this.#overdue > this.#applied) {
			return;
		}
		const began = this.#clock();
		for (let looks = 0; this.#promised > this.#applied; looks++) {
			assert(looks < LOOKS_MAX, () => `${this.#promised} was promised, and ${this.#applied} is all that the store has applied`);
			const isLastLook = this.#clock() - began >= COMMIT_SECONDS_MAX;
			this.look();
			if (isLastLook && this.#promised > this.#applied) {
				this.#overdue = this.#promised;
				this.#blockedSeconds += this.#clock() - began;
				return;
			}
		}
	}

	get #opened(): EngineReader {
		assert(this.#reader !== null, 'the lane has been started and not closed');
		return this.#reader;
	}

	get rangeMemory(): RangeMemory {
		return this.#rangeMemory;
	}

	get applied(): Index {
		return this.#applied;
	}

	/** What `settled` says; a newer generation is opened before anything is answered from it. True: the store is another one. */
	settled(generation: number, upTo: Index): boolean {
		const isAnother = generation > this.#generation;
		if (isAnother) {
			this.#reader?.close();
			this.#reader = this.#readers.openGeneration(generation);
			this.#generation = generation;
			this.#rangeMemory = this.#freshMemory();
			this.look();
		}
		this.#advance(upTo);
		return isAnother;
	}

	/** What `answered` says. */
	promised(upTo: Index): void {
		this.#promised = upTo;
	}

	/** What was applied before this lane was there has never been told: it is in the store. */
	look(): void {
		this.#advance(toIndex(this.#opened.read((view) => readStoreState(view).appliedIndex)));
	}

	tick(): void {
		this.#ticks++;
		if (this.#ticks % this.#options.listCacheTicks === 0) {
			this.#rangeMemory.cache.age();
		}
	}

	close(): void {
		this.#reader?.close();
		this.#reader = null;
	}

	#freshMemory(): RangeMemory {
		const { listCacheBytes } = this.#options;
		return { counts: new KeyCounts(), cache: new ListCache(listCacheBytes) };
	}

	#advance(upTo: Index): void {
		if (upTo > this.#applied) {
			this.#applied = upTo;
		}
	}
}
