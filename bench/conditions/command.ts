/**
 * `npm run bench -- conditions`: compares this build with etcd and the last release on real networks and disks, and emulates more
 * cores. Each case has its own result file.
 */
import { ETCD_VERSION } from '../../test/support/from-etcd/etcd-from-go.ts';
import { keysOf, parseOptions, someOf } from '../harness/options.ts';
import { type Report, setUp } from '../harness/report.ts';
import { secondsOf } from '../harness/session.ts';
import { RUN_OPTIONS, RUNS, type RunOptions, type SelectedCase, selectCases } from '../runner/case.ts';
import { runCases } from '../runner/run-cases.ts';
import { COMPARED } from '../runner/systems.ts';
import { CASES, type CaseName } from './cases.ts';

const OPTIONS = { cases: someOf(keysOf(CASES)), ...RUN_OPTIONS };

export async function benchConditions(args: readonly string[]): Promise<void> {
	const options = parseOptions('conditions [options]     most cases need root, gcc and ip', OPTIONS, args);
	for (const [i, each] of selectCases(CASES, options.cases, options).entries()) {
		const report = setUp(`conditions-${each.name}`, { ...options, noBuild: options.noBuild || i > 0 });
		report.save({ etcd: ETCD_VERSION });
		report.progress.print(`${each.name} took ${Math.round(await secondsOf(() => runCases([each], options, report)))} s`);
		report.finish();
		if (isComplete(each, options, report)) {
			report.record(each.name);
		}
	}
}

/** Only a measurement of the case as it is defined may be published. */
function isComplete({ name, runs }: SelectedCase, { scale, flags }: RunOptions, { samples }: Report): boolean {
	const published: readonly string[] = name === 'cores' ? CASES.cores.systems : COMPARED;
	const expected = runs * Object.keys(CASES[name as CaseName].steps).length;
	const hasAllRuns = (system: string): boolean => samples.filter((sample) => sample.system === system).length === expected;
	return scale === 1 && flags === '' && runs >= RUNS && published.every(hasAllRuns);
}
