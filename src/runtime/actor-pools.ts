/**
 * The threads of a member's actors, each a pool of one. They are opened before main has made up its mind about directory and identity: a thread needs as long
 * as main to load its modules, and does so meanwhile.
 */
import { must } from '../base/assert.ts';
import { heapShares, youngShare } from './heap-shares.ts';
import type { Address } from './host.ts';
import { memoryBytes } from './process-memory.ts';
import { openThreadPool, type ThreadPool, workerUrl } from './thread-pool.ts';

/** In the order of the threads. entry: default workers/thread.worker. */
export function openActorPools(threads: readonly (readonly Address[])[], entry: URL = workerUrl('thread')): readonly ThreadPool[] {
	const memory = memoryBytes();
	const heaps = heapShares(threads, memory);
	return threads.map((actors, i) =>
		openThreadPool({
			entry,
			threads: 1,
			queueMax: 1,
			youngMegabytes: youngShare(actors, threads.length, memory),
			oldMegabytes: must(heaps[i], 'a share of the heap'),
			data: { roles: [...new Set(actors.map(({ role }) => role))] },
		}),
	);
}
