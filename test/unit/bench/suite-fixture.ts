/** Builds results of the benchmark suite from a few samples. */
import type { Recorded, Results } from '../../../bench/suite/results.ts';
import { HEAD } from './latency-fixture.ts';

/** Returns one sample per value, with runs numbered from 1. */
export function runsOf(
	step: string,
	system: Recorded['system'],
	figure: string,
	values: readonly number[],
	more: Partial<Recorded> = {},
): Recorded[] {
	return values.map((value, at) => ({
		step,
		system,
		run: at + 1,
		load: '',
		figures: { [figure]: value },
		lists: [],
		errors: {},
		threads: [],
		...more,
	}));
}

export function suiteResults(samples: readonly Recorded[], more: Partial<Results> = {}): Results {
	const versions = { etcd: '3.7.4', baseline: null, kubeApiserver: null };
	return { machine: HEAD.machine, seed: 1, scale: 1, versions, failures: [], samples, ...more };
}
