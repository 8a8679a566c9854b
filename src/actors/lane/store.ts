/** What one api lane sees of the store: the reader of the current generation, and how far the store has applied and committed. */
import { assert } from '../../base/assert.ts';
import { toIndex } from '../../base/brand.ts';
import type { EngineReader } from '../../base/engine.ts';
import { KeyCounts } from '../../mvcc/key-counts.ts';
import { ListCache } from '../../mvcc/list-cache.ts';
import type { RangeMemory } from '../../mvcc/list-reading.ts';
import { readStoreState } from '../../mvcc/store-state.ts';
import type { ReaderProvider } from '../../ports/reader-provider.ts';
import type { Settled } from '../../protocol/messages.ts';

export interface ListCacheOptions {
	/** What lists have read lately is kept, up to so much. */
	readonly listCacheBytes: number;
	/** What nobody reads for so long is let go. */
	readonly listCacheTicks: number;
}

export class LaneStore {
	applied = toIndex(0);
	/** Of the keyspace at `applied`. */
	revision = 0;
	/** The reader sees at least the entries up to here. */
	visible = toIndex(0);
	readonly #readers: ReaderProvider;
	readonly #options: ListCacheOptions;
	#reader: EngineReader | null = null;
	#generation = -1;
	#rangeMemory: RangeMemory;
	#ticks = 0;

	constructor(readers: ReaderProvider, options: ListCacheOptions) {
		this.#readers = readers;
		this.#options = options;
		this.#rangeMemory = this.#freshMemory();
	}

	get reader(): EngineReader {
		assert(this.#reader !== null, 'the lane has been started and not closed');
		return this.#reader;
	}

	get rangeMemory(): RangeMemory {
		return this.#rangeMemory;
	}

	/** What was applied before this lane started has not been reported to it: it is read here. */
	open(generation: number): void {
		this.#reader?.close();
		this.#reader = this.#readers.openGeneration(generation);
		this.#generation = generation;
		this.#rangeMemory = this.#freshMemory();
		const { appliedIndex, revision } = this.#reader.read(readStoreState);
		this.#advance({ upTo: toIndex(appliedIndex), visible: toIndex(appliedIndex), revision });
	}

	/** A newer generation is opened before anything is answered from it. True: the store is another one. */
	settled(message: Settled): boolean {
		const isAnother = message.generation > this.#generation;
		if (isAnother) {
			this.open(message.generation);
		}
		this.#advance(message);
		return isAnother;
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

	#advance({ upTo, visible, revision }: Pick<Settled, 'upTo' | 'visible' | 'revision'>): void {
		this.applied = toIndex(Math.max(this.applied, upTo));
		this.visible = toIndex(Math.max(this.visible, visible));
		this.revision = Math.max(this.revision, revision);
	}
}
