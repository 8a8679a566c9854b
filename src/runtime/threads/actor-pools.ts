/**
 * Starts the actor threads of a member, each as a single-thread Piscina pool. The threads start before the data directory and the member's identity
 * are known, so that they can load their modules while the main thread is still initializing.
 */

import { must } from '../../base/assert.ts';
import type { Address } from '../../config/settings/roles.ts';
import { cores, memoryBytes } from '../process-limits.ts';
import { sharedCounter } from '../shared-limits/shared-bytes.ts';
import { heapShares, youngShare } from './heap-shares.ts';
import { type LoadingPool, openQueued } from './queued-pools.ts';
import { openThreadPool, type ThreadPool, workerUrl } from './thread-pool.ts';

/** Returns one pool per thread, in order. The entry point may export `loaded`, a task that ends once the thread has loaded its code. */
export function openActorPools(threads: readonly (readonly Address[])[], entry: URL = workerUrl('thread')): readonly ThreadPool[] {
	sharedCounter();
	const memory = memoryBytes();
	const heaps = heapShares(threads, memory);
	const openers = threads.map((actors, i) => (): LoadingPool => {
		const pool = openThreadPool({
			entry,
			threads: 1,
			queueMax: 1,
			youngMegabytes: youngShare(actors, threads.length, memory),
			oldMegabytes: must(heaps[i], 'the heap limit of a thread'),
			data: { roles: [...new Set(actors.map(({ role }) => role))] },
		});
		return { pool, loaded: pool.run(null, { name: 'loaded' }) };
	});
	return openQueued(openers, cores());
}
