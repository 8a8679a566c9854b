/** `npm run bench -- disk`: the Kubernetes mix on volumes with an IOPS limit. */
import { keysOf, parseOptions, someOf } from '../harness/options.ts';
import { setUp } from '../harness/report.ts';
import { RUN_OPTIONS, selectCases } from '../runner/case.ts';
import { runCases } from '../runner/run-cases.ts';
import { CASES } from './cases.ts';

const OPTIONS = { cases: someOf(keysOf(CASES), 'one-member'), ...RUN_OPTIONS };

export async function benchDisk(args: readonly string[]): Promise<void> {
	const options = parseOptions('disk [options]     needs root, and 1 GB in /dev/shm for each member', OPTIONS, args);
	const cases = selectCases(CASES, options.cases, options);
	const report = setUp('disk', options);
	await runCases(cases, options, report);
	report.finish();
}
