/** The only importer of piscina: opens pools of worker threads, for actors (thread-handle.ts) and for jobs off them (offload.ts). */
import type { TransferListItem } from 'node:worker_threads';
import { Piscina } from 'piscina';

export interface ThreadPoolOptions {
	readonly entry: URL;
	readonly threads: number;
	readonly queueMax: number;
	/** The young generation of each thread's heap. */
	readonly youngMegabytes: number;
	/** The old one; null: V8's own limit, half of the memory that there is. */
	readonly oldMegabytes: number | null;
	/** Told to each thread as it begins. */
	readonly data?: unknown;
}

export interface ThreadPool {
	/** Its task runs on the caller's thread, and is not copied. */
	readonly isMainThread?: boolean;
	run(task: unknown, options?: { readonly transferList?: readonly TransferListItem[] }): Promise<unknown>;
	on(event: 'error', listener: (error: unknown) => void): unknown;
	/** When its tasks are done. */
	close(): Promise<void>;
	/** Whatever they are doing. */
	destroy(): Promise<void>;
}

/** Whether the program runs from .ts (tsx) or from .js (dist). */
const extension = import.meta.url.endsWith('.ts') ? 'ts' : 'js';

export function workerUrl(name: string): URL {
	return new URL(`../../workers/${name}.worker.${extension}`, import.meta.url);
}

const CLOSE_MILLISECONDS = 2_000;

/** The first thread begins at once, others when there is work; they stay. */
export function openThreadPool({ entry, threads, queueMax, youngMegabytes, oldMegabytes, data }: ThreadPoolOptions): ThreadPool {
	return new Piscina({
		filename: entry.href,
		minThreads: 1,
		maxThreads: threads,
		workerData: data,
		concurrentTasksPerWorker: 1,
		maxQueue: queueMax,
		atomics: 'disabled',
		idleTimeout: 0x7fffffff,
		resourceLimits: { maxYoungGenerationSizeMb: youngMegabytes, ...(oldMegabytes === null ? {} : { maxOldGenerationSizeMb: oldMegabytes }) },
		closeTimeout: CLOSE_MILLISECONDS,
	});
}
