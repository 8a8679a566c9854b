/** What an API worker passes to the wiring.ts of each feature that it runs. */

import type { ActorWorker } from '../actors/api/worker.ts';
import type { PeerClient } from '../net/peers/wiring.ts';
import type { Logger } from '../protocol/interfaces/logger.ts';
import type { MemoryPools } from '../protocol/interfaces/memory-pool.ts';
import type { WorkerGroup } from '../runtime/shared-limits/worker-group.ts';
import type { ActorContext } from '../runtime/threads/actor-thread.ts';
import type { LmdbReaders } from '../storage/lmdb/reader-provider.ts';

export interface ApiContext extends ActorContext<'api'> {
	readonly worker: ActorWorker;
	readonly workers: WorkerGroup;
	readonly pools: MemoryPools;
	readonly readers: LmdbReaders;
	readonly peers: PeerClient;
	readonly logger: Logger;
	/** Aborted when the worker closes. From then on, the store must not be read. */
	readonly closed: AbortSignal;
}

/** Runs `task` periodically until the worker closes. */
export function repeat({ closed }: ApiContext, task: () => void, milliseconds = 1_000): NodeJS.Timeout {
	const timer = setInterval(task, milliseconds);
	closed.addEventListener('abort', () => clearInterval(timer));
	return timer;
}
