/** Opens the memory pools of the gRPC proxy, with the sizes that a member would have in the same memory. */
import { poolSizes } from '../config/memory-budget.ts';
import type { Logger } from '../protocol/interfaces/logger.ts';
import { memoryBytes } from '../runtime/process-limits.ts';
import { type PoolName, REAL_TIME, SharedPool } from '../runtime/shared-limits/memory-pool.ts';
import type { SharedPools } from '../runtime/shared-limits/pool-metrics.ts';

export function openProxyPools(maxRequestBytes: number, logger: Logger): SharedPools {
	const sizes = poolSizes(memoryBytes(), { maxRequestBytes, memoryBudget: 0 });
	const open = (name: PoolName): SharedPool => new SharedPool({ name, bytesMax: sizes[name] }, { ...REAL_TIME, logger });
	return { input: open('input'), output: open('output') };
}
