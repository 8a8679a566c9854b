/** All jobs, and their selection by name. */
import { BULK_READS, BULK_WRITES } from './bulk.ts';
import { CTL_JOBS } from './ctl.ts';
import { FEATURE_JOBS } from './features.ts';
import { GATEWAY_JOBS } from './gateway.ts';
import { GRPC_JOBS } from './grpc.ts';
import type { Jobs } from './job.ts';
import { LIBRARY_JOBS } from './library.ts';
import { OPERATIONS_JOBS } from './operations.ts';
import { V2_JOBS } from './v2.ts';

/** The jobs of one setup run in this order. */
export const JOBS: Jobs = {
	...V2_JOBS,
	...GRPC_JOBS,
	...GATEWAY_JOBS,
	...LIBRARY_JOBS,
	...BULK_READS,
	...OPERATIONS_JOBS,
	...CTL_JOBS,
	...BULK_WRITES,
	...FEATURE_JOBS,
};

export const JOB_NAMES: readonly string[] = Object.keys(JOBS);

/** `selection` has selectors that are separated by commas: `all`, the name of a job, or else a prefix of names. */
export function selectJobs(selection: string, flag: string): readonly string[] {
	const selected = selection.split(',').flatMap((selector) => {
		const names = JOB_NAMES.includes(selector) ? [selector] : JOB_NAMES.filter((name) => selector === 'all' || name.startsWith(selector));
		if (selector === '' || names.length === 0) {
			throw new Error(`${flag} must list names of jobs or their prefixes, got ${selection}; load --help lists the jobs`);
		}
		return names;
	});
	return JOB_NAMES.filter((name) => selected.includes(name));
}
