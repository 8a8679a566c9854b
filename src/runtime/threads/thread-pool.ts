/** Opens worker thread pools for actors (thread-handle.ts) and for offloaded jobs (offload.ts). This is the only importer of piscina. */
import type { ResourceLimits, Transferable } from 'node:worker_threads';
import { Piscina } from 'piscina';
import { MEBIBYTE } from '../../base/bytes.ts';
import { FatalError } from '../../base/exit-codes.ts';
import { threadHeadroom, virtualMemoryHeadroom } from '../process-limits.ts';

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
	run(task: unknown, options?: { readonly name?: string; readonly transferList?: Transferable[] }): Promise<unknown>;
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
/** V8 reserves up to 512 MiB for each thread's compiled code. Under a limit on virtual memory, it gets this much instead. */
const SMALL_CODE_RANGE_MEGABYTES = 64;
/** The virtual memory for a new thread's small code range, stack and initial heap. V8 aborts the process if it cannot reserve them. */
const THREAD_MEGABYTES = 128;

/** The pool has one thread, which starts immediately and is kept while idle. Throws if a process limit does not allow another thread. */
export function openThreadPool(entry: URL, { youngMegabytes = YOUNG_MEGABYTES, oldMegabytes, data }: ThreadPoolOptions = {}): ThreadPool {
	const memory = virtualMemoryHeadroom();
	if (memory !== null && memory.free < THREAD_MEGABYTES * MEBIBYTE) {
		throw new FatalError('bad_config', `cannot start a thread: ${memory.limit}, which leaves less than ${THREAD_MEGABYTES} MiB; raise the limit`);
	}
	try {
		return openPiscina(entry, data, {
			maxYoungGenerationSizeMb: youngMegabytes,
			...(oldMegabytes === undefined ? {} : { maxOldGenerationSizeMb: oldMegabytes }),
			...(memory === null ? {} : { codeRangeSizeMb: SMALL_CODE_RANGE_MEGABYTES }),
		});
	} catch (error) {
		throw error instanceof Error && error.message.includes('EAGAIN') ? threadLimitError(error) : error;
	}
}

function threadLimitError(cause: Error): Error {
	const threads = threadHeadroom();
	if (threads !== null && threads.free <= 0) {
		return new FatalError('bad_config', `cannot start a thread: ${threads.limit}; raise the limit`, { cause });
	}
	// Other processes have used up a shared limit, so a restart may help.
	return new Error('cannot start a thread (EAGAIN): check ulimit -u, pids.max and kernel.threads-max', { cause });
}

function openPiscina(entry: URL, data: unknown, resourceLimits: ResourceLimits): ThreadPool {
	// Piscina derives the type of transferList from the wrong overload of Node's postMessage.
	return new Piscina({
		filename: entry.href,
		minThreads: 1,
		maxThreads: 1,
		workerData: data,
		concurrentTasksPerWorker: 1,
		maxQueue: 1,
		atomics: 'disabled',
		idleTimeout: 0x7fffffff,
		resourceLimits,
		closeTimeout: CLOSE_MILLISECONDS,
	}) as unknown as ThreadPool;
}
