/** The metrics of the memory pools of a member or a gRPC proxy. */
import { counter, gauge, type Metric } from '../../base/metric.ts';
import type { PoolName, SharedPool } from './memory-pool.ts';

export type SharedPools = Readonly<Record<PoolName, SharedPool>>;

export function poolMetrics(pools: SharedPools): readonly Metric[] {
	const each = (figure: 'usedBytes' | 'bytesMax' | 'waiters' | 'evictions') =>
		Object.values(pools).map((pool) => ({ labels: { pool: pool.name }, value: pool[figure] }));
	return [
		gauge('quorate_memory_pool_used_bytes', 'Memory held for requests (input) and responses (output) in flight.', each('usedBytes'), 'max'),
		gauge('quorate_memory_pool_limit_bytes', 'Size of each pool of the memory budget.', each('bytesMax'), 'max'),
		gauge('quorate_memory_pool_waiters', 'Streams that are waiting for memory, by pool.', each('waiters')),
		counter('quorate_memory_pool_evictions_total', 'Stalled streams that were ended because others were waiting for memory.', each('evictions')),
	];
}
