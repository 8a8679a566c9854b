/** Opens worker thread pools for actors (thread-handle.ts) and for offloaded jobs (offload.ts). This is the only importer of piscina. */
import type { TransferListItem } from 'node:worker_threads';
import { Piscina } from 'piscina';

export interface ThreadPoolOptions {
	/** The young generation size of the thread's heap. */
	readonly youngMegabytes?: number;
	/** The old generation size. V8's default is half of the available memory. */
	readonly oldMegabytes?: number;
	/** Passed to the thread as `workerData`. */
	readonly data?: unknown;
}

export interface ThreadPool {
	/** True if tasks run on the caller's thread, without being copied. */
	readonly isMainThread?: boolean;
	/** `name` selects an export of the entry point other than the default. */
	run(task: unknown, options?: { readonly name?: string; readonly transferList?: readonly TransferListItem[] }): Promise<unknown>;
	on(event: 'error', listener: (error: unknown) => void): unknown;
	/** Waits for running tasks, then closes the pool. */
	close(): Promise<void>;
	/** Terminates the threads immediately. */
	destroy(): Promise<void>;
}

/** Returns the URL of a worker's entry point. The relative path differs in dist, where bundles are two directories deep (bundle.mjs). */
export function workerUrl(name: string): URL {
	return new URL(import.meta.url.endsWith('.ts') ? `../../../workers/${name}.worker.ts` : `../../workers/${name}.worker.js`, import.meta.url);
}

/** Small, because a thread keeps its young generation while it is idle. */
const YOUNG_MEGABYTES = 3;
const CLOSE_MILLISECONDS = 2_000;

/** The pool has one thread, which starts immediately and is kept while idle. */
export function openThreadPool(entry: URL, { youngMegabytes = YOUNG_MEGABYTES, oldMegabytes, data }: ThreadPoolOptions = {}): ThreadPool {
	return new Piscina({
		filename: entry.href,
		minThreads: 1,
		maxThreads: 1,
		workerData: data,
		concurrentTasksPerWorker: 1,
		maxQueue: 1,
		atomics: 'disabled',
		idleTimeout: 0x7fffffff,
		resourceLimits: { maxYoungGenerationSizeMb: youngMegabytes, ...(oldMegabytes === undefined ? {} : { maxOldGenerationSizeMb: oldMegabytes }) },
		closeTimeout: CLOSE_MILLISECONDS,
	});
}
