/**
 * Evicts a large file from the page cache behind its sequential reader or writer. A snapshot file is as large as the store, and would otherwise
 * compete with it for memory. This works only on Linux, and does nothing elsewhere.
 */
import { loadLibc } from './libc.ts';

type Fadvise = (descriptor: number, offset: number, bytes: number, advice: number) => number;

const POSIX_FADV_DONTNEED = 4;
/** The start of a file stays cached, so that a small snapshot is not read from the disk. */
const KEPT_BYTES = 64 * 2 ** 20;
/** Eviction stays one step behind, because dirty pages cannot be evicted. A step covers what PeriodicFsync leaves unsynced. */
const STEP_BYTES = 8 * 2 ** 20;

let fadvise: Promise<Fadvise | null> | null = null;

export class DropBehind {
	readonly #descriptor: number;
	readonly #evict: typeof evictFromCache;
	#droppedTo = KEPT_BYTES;

	constructor(descriptor: number, evict: typeof evictFromCache = evictFromCache) {
		this.#descriptor = descriptor;
		this.#evict = evict;
	}

	/** Called after the file was read or written up to `offset`. Never rejects. */
	async reached(offset: number): Promise<void> {
		const end = offset - (offset % STEP_BYTES) - STEP_BYTES;
		if (end > this.#droppedTo) {
			await this.#evict(this.#descriptor, this.#droppedTo, end);
			this.#droppedTo = end;
		}
	}
}

/** Evicts the clean pages in the bytes [lo, hi). Returns false if the platform does not support this. */
export async function evictFromCache(descriptor: number, lo: number, hi: number): Promise<boolean> {
	if (process.platform !== 'linux') {
		return false;
	}
	fadvise ??= loadFadvise().catch(() => null);
	return (await fadvise)?.(descriptor, lo, hi - lo, POSIX_FADV_DONTNEED) === 0;
}

async function loadFadvise(): Promise<Fadvise> {
	return (await loadLibc()).declare<Fadvise>('int posix_fadvise(int, long, long, int)');
}
