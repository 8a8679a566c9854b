/** Synthetic results of the leader-latency benchmark, for tests of the code that reads them. */

import { distributionOf, type LatencyRun } from '../../../bench/latency/results.ts';
import type { TimedRequest } from '../../support/loads/driver.ts';

export const HEAD = {
	kind: 'leader-latency',
	machine: {
		cpu: 'a <processor>',
		cores: 2,
		memoryGiB: 4,
		kernel: '6',
		node: 'v24',
		commit: 'abc',
		isDirty: false,
		loadBefore: 0,
		date: '2026-01-01',
		filesystem: 'ext4',
	},
	options: {},
};

/** Returns successful requests. `counts` maps a latency in microseconds to their number. */
export function requestsOf(counts: Readonly<Record<number, number>>): TimedRequest[] {
	return Object.entries(counts).flatMap(([latency, length]) => Array.from({ length }, (): TimedRequest => [0, Number(latency), true]));
}

export function rateRun(fields: Partial<LatencyRun>, counts: Readonly<Record<number, number>> = { 2000: 900, 9000: 100 }): LatencyRun {
	const { figures, histogram } = distributionOf(requestsOf(counts));
	return { step: '3 put: 1000/s', system: 'quorate', run: 1, figures: { ...figures, throughput: 1_000 }, histogram, ...fields };
}

export function failOver(firstWrite: number, run: number): LatencyRun {
	return { step: 'fail-over 3', system: 'quorate', run, figures: { firstWrite }, slices: [{ at: 0, answered: 5, failed: 0 }] };
}
