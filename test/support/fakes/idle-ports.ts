/** Ports for tests that are concerned with neither time nor memory limits. */
import type { Clock } from '../../../src/protocol/interfaces/clock.ts';
import type { MemoryPools } from '../../../src/protocol/interfaces/memory-pool.ts';
import { SharedPool } from '../../../src/runtime/shared-limits/memory-pool.ts';

export const STOPPED_CLOCK: Clock = () => 0;

/** Returns pools in which nothing ever waits. */
export function unlimitedPools(): MemoryPools {
	const bytesMax = Number.POSITIVE_INFINITY;
	return { input: new SharedPool({ name: 'input', bytesMax }), output: new SharedPool({ name: 'output', bytesMax }) };
}
