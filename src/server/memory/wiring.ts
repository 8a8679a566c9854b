/** Connects an API worker to the member's memory pools. */
import { counter, gauge, type Metric } from '../../base/metric.ts';
import { poolSizes } from '../../config/memory-budget.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import { currentMemoryBytes, memoryBytes } from '../../runtime/process-limits.ts';
import { type PoolName, processPoolCounters, REAL_TIME, SharedPool } from '../../runtime/shared-limits/memory-pool.ts';
import type { ActorContext } from '../../runtime/threads/actor-thread.ts';
import { type ApiContext, repeat } from '../wiring.ts';

export type SharedPools = Readonly<Record<PoolName, SharedPool>>;

export function openPools({ config, workerId }: ActorContext<'api'>, logger: Logger): SharedPools {
	const sizes = poolSizes(memoryBytes(), config);
	const counters = processPoolCounters();
	const open = (name: PoolName): SharedPool =>
		new SharedPool({ name, bytesMax: sizes[name], worker: workerId, workers: config.apiLanes, counters: counters[name] }, { ...REAL_TIME, logger });
	return { input: open('input'), output: open('output') };
}

export function followMemoryLimit(context: ApiContext, pools: SharedPools): void {
	const { config, workerId, logger } = context;
	let known = memoryBytes();
	repeat(context, () => {
		const bytes = currentMemoryBytes();
		if (bytes === known) {
			return;
		}
		known = bytes;
		const { input, output } = poolSizes(bytes, config);
		pools.input.resize(input);
		pools.output.resize(output);
		if (workerId === 0) {
			const fields = { 'memory-bytes': bytes, 'memory-budget': input + output };
			logger.log('info', 'the memory limit has changed; the threads and their heap limits adapt at the next start', fields);
		}
	});
}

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
