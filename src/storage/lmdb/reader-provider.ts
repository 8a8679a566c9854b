/** Opens the store for an API worker, as a read-only handle to the LMDB environment that the store actor has already opened. */
import { join } from 'node:path';
import { must } from '../../base/assert.ts';
import { STORE_MAP_BYTES } from '../../base/limits.ts';
import { STORE_TREE_NAMES, TREE } from '../../base/store-trees.ts';
import type { ReaderProvider } from '../../protocol/interfaces/reader-provider.ts';
import { storeHeadroomBytesAt, withWalHeadroom } from '../fs/full-disk.ts';
import { heldPath } from '../fs/held-directories.ts';
import { type LmdbReader, openLmdbReader } from './engine.ts';

export class LmdbReaders implements ReaderProvider {
	readonly #storeDirectory: string;
	readonly #walDirectory: string | null;
	#newest: LmdbReader | null = null;

	/** `walDirectory` is set if the WAL is outside the data directory. `sizes` then reports the free space of the fuller disk. */
	constructor(dataDirectory: string, walDirectory: string | null = null) {
		this.#walDirectory = walDirectory;
		this.#storeDirectory = heldPath(dataDirectory, 'store');
	}

	openGeneration(generation: number): LmdbReader {
		const path = join(this.#storeDirectory, String(generation));
		this.#newest = openLmdbReader({ path, trees: STORE_TREE_NAMES, mapBytes: STORE_MAP_BYTES });
		return this.#newest;
	}

	/** The path of the most recently opened generation, for readers on other threads. Each snapshot install creates a generation (a directory). */
	get path(): string {
		return must(this.#newest, 'an open generation').path;
	}

	/** Sizes of the most recently opened generation. */
	sizes(): { readonly fileBytes: number; readonly usedBytes: number; readonly freeBytes: number | null } {
		const sizes = must(this.#newest, 'an open generation').sizes();
		return { ...sizes, freeBytes: withWalHeadroom(storeHeadroomBytesAt(this.#storeDirectory, sizes), this.#walDirectory) };
	}

	/** Returns the used bytes that belong to the v2 API: keys, users, events and deadlines. */
	v2Bytes(): number {
		const reader = must(this.#newest, 'an open generation');
		return reader.treeBytes(TREE.v2) + reader.treeBytes(TREE.v2_events) + reader.treeBytes(TREE.v2_deadlines);
	}
}
