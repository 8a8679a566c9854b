/** Decides which actors share a thread, and starts the threads. This runs before the rest of the server is loaded. */

import { FatalError } from '../base/exit-codes.ts';
import type { Config } from '../config/config.ts';
import { chosenPlacement, defaultApiWorkers, MAIN_PLACEMENT, type Machine, makePlacement, type PlacementGroups } from '../config/placement.ts';
import { isSharedByWorkers } from '../net/bind-url.ts';
import { cores, memoryBytes } from '../runtime/process-limits.ts';
import { openActorPools } from '../runtime/threads/actor-pools.ts';
import type { ThreadTask } from '../runtime/threads/control.ts';
import type { ThreadPool } from '../runtime/threads/thread-pool.ts';

export interface EarlyThreads {
	/** Overrides for the configuration. The connection limits are totals for the whole member. */
	readonly resolved: Pick<Config, 'apiLanes' | 'laneConnectionsMax' | 'laneAddressConnectionsMax'>;
	/** Never `auto`. */
	readonly placement: string;
	readonly groups: PlacementGroups;
	readonly pools: readonly Promise<ThreadPool>[];
}

export function startThreads(config: Config): EarlyThreads {
	const { placement, watchLanes } = config;
	const machine = { cores: Math.min(cores(), config.cores || Number.POSITIVE_INFINITY), memoryBytes: memoryBytes() };
	const resolved = resolveApiWorkers(config, machine);
	const result = makePlacement({ placement, workers: { api: resolved.apiLanes, watch: watchLanes }, machine });
	if (!result.ok) {
		throw new FatalError('bad_config', `--placement: ${result.rule}`);
	}
	return {
		resolved,
		placement: chosenPlacement(placement, machine),
		groups: result.groups,
		pools: placement === MAIN_PLACEMENT ? [Promise.resolve(openMainThread())] : openActorPools(result.groups),
	};
}

/** --api-lanes sets the number of API workers. If it is given, the connection limits apply per worker. Otherwise they apply to the whole member. */
function resolveApiWorkers(config: Config, machine: Machine): EarlyThreads['resolved'] {
	const { apiLanes, placement, listenClientUrls, laneConnectionsMax, laneAddressConnectionsMax } = config;
	if (apiLanes > 0) {
		return { apiLanes, laneConnectionsMax: apiLanes * laneConnectionsMax, laneAddressConnectionsMax: apiLanes * laneAddressConnectionsMax };
	}
	const isBalanced = listenClientUrls.some(isSharedByWorkers);
	return { apiLanes: isBalanced ? defaultApiWorkers(placement, machine) : 1, laneConnectionsMax, laneAddressConnectionsMax };
}

/**
 * A ThreadPool that runs the actors on the main thread (--placement=main). This starts no thread and uses a single heap. The drawback is
 * that other work on the main thread, such as rendering metrics, delays the actors.
 */
export function openMainThread(): ThreadPool {
	return {
		isMainThread: true,
		run: async (task) => {
			const { run } = await import('../../workers/actors.ts');
			return run(task as ThreadTask);
		},
		// No error listener is needed: an uncaught error on the main thread ends the process (process-setup.ts).
		on: () => {},
		close: async () => {},
		destroy: async () => {},
	};
}
