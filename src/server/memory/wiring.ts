/** Connects an API worker to the member's memory pools. */
import { poolSizes } from '../../config/memory-budget.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import { memoryBytes } from '../../runtime/process-limits.ts';
import { type PoolName, processPoolCounters, REAL_TIME, SharedPool } from '../../runtime/shared-limits/memory-pool.ts';
import type { ActorContext } from '../../runtime/threads/actor-thread.ts';

export function openPools({ config, workerId }: ActorContext<'api'>, logger: Logger): Readonly<Record<PoolName, SharedPool>> {
	const sizes = poolSizes(memoryBytes(), config);
	const counters = processPoolCounters();
	const open = (name: PoolName): SharedPool =>
		new SharedPool({ name, bytesMax: sizes[name], worker: workerId, workers: config.apiLanes, counters: counters[name] }, { ...REAL_TIME, logger });
	return { input: open('input'), output: open('output') };
}
