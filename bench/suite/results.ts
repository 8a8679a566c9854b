/** The format of the suite's result file, which holds every run. Pure. */
import type { Machine } from '../harness/machine.ts';
import type { SampleWithLoad } from '../harness/machine-load.ts';
import type { Sample } from '../harness/sample.ts';
import type { SystemName } from './cases.ts';

export const RESULTS = 'bench/results/suite.json';

export interface Recorded extends SampleWithLoad {
	/** CASE/STEP */
	readonly step: string;
	readonly system: SystemName;
	readonly run: number;
}

export interface Results {
	readonly machine: Machine;
	readonly seed: number;
	/** The factor by which all durations of the cases were multiplied. */
	readonly scale: number;
	readonly versions: { readonly etcd: string; readonly baseline: string | null; readonly kubeApiserver: string | null };
	/** The runs that ended early and a failed build of the baseline, each with its reason. */
	readonly failures: readonly string[];
	readonly samples: readonly Recorded[];
}

export function errorCount(samples: readonly Sample[]): number {
	const failedLists = samples.flatMap(({ lists }) => lists.filter(({ outcome }) => !['complete', 'unfinished', 'compacted'].includes(outcome)));
	return samples.flatMap(({ errors }) => Object.values(errors)).reduce((sum, count) => sum + count, failedLists.length);
}
