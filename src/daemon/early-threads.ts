/** Starts the threads that thread-plan.ts has chosen. This runs before the rest of the server is loaded. */

import type { Config } from '../config/config.ts';
import { MAIN_PLACEMENT } from '../config/placement.ts';
import { openActorPools } from '../runtime/threads/actor-pools.ts';
import type { ThreadTask } from '../runtime/threads/control.ts';
import type { ThreadPool } from '../runtime/threads/thread-pool.ts';
import { planThreads, type ThreadPlan } from './thread-plan.ts';

export interface EarlyThreads {
	readonly plan: ThreadPlan;
	readonly pools: readonly Promise<ThreadPool>[];
}

export function startThreads(config: Config): EarlyThreads {
	const plan = planThreads(config);
	return { plan, pools: plan.placement === MAIN_PLACEMENT ? [Promise.resolve(openMainThread())] : openActorPools(plan.groups) };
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
