/** `npm run bench -- suite`: compares this build with etcd, and fails on a regression against the last release. */
import { execFileSync } from 'node:child_process';
import { resolve } from 'node:path';
import { ETCD_VERSION } from '../../test/support/from-etcd/etcd-from-go.ts';
import { LAUNCHER } from '../harness/member.ts';
import { keysOf, parseOptions, someOf, text } from '../harness/options.ts';
import { resultPath, setUp } from '../harness/report.ts';
import { aligned } from '../harness/sample.ts';
import { sweepJobs } from '../jobs/sweep.ts';
import { JOB_NAMES } from '../jobs/table.ts';
import { RUN_OPTIONS, selectCases } from '../runner/case.ts';
import { runCases } from '../runner/run-cases.ts';
import { baselineFolder, RELEASES } from '../runner/systems.ts';
import { OPTIONAL_CASES, suiteCases } from './cases.ts';
import { cellsOf, conclude, judge, RUNS_MIN } from './regressions.ts';

const RESULTS = resultPath('suite');
/** The jobs of `load jobs` have clusters of their own, so the runner of cases does not run them. */
const JOBS_CASE = 'jobs';
const WARM_UPS = 2;
const CASE_NAMES = [...keysOf(suiteCases(null)), JOBS_CASE];
const USUAL_CASES = CASE_NAMES.filter((name) => !OPTIONAL_CASES.includes(name));
const OPTIONS = {
	cases: someOf(CASE_NAMES, USUAL_CASES.join(',')),
	kubeApiserver: text('FILE', null, 'the binary whose startup is timed; without it, that step is skipped'),
	out: text('FILE', null, `(${RESULTS} for the whole suite at scale 1, otherwise a timestamped file)`),
	...RUN_OPTIONS,
};

export async function benchSuite(args: readonly string[]): Promise<void> {
	const options = parseOptions('suite [options]', OPTIONS, args);
	const { kubeApiserver, steps, systems, scale } = options;
	const cases = selectCases(suiteCases(kubeApiserver), options.cases, options);
	const isWhole = USUAL_CASES.every((name) => options.cases.includes(name)) && steps === null && systems === null && scale === 1;
	const report = setUp('suite', options, options.out ?? (isWhole ? RESULTS : null));
	const baseline = await baselineFolder(options.baseline);
	const versions = {
		etcd: ETCD_VERSION,
		baseline: versionOf(process.execPath, [resolve(baseline, LAUNCHER), '--version'], /quorate\D*(\d\S*)/i),
		kubeApiserver: kubeApiserver && versionOf(kubeApiserver, ['--version'], /v(\d\S*)/),
	};
	report.save({ versions });
	await runCases(cases, options, report);
	if (options.cases.includes(JOBS_CASE) && steps === null && systems === null) {
		const compared = RELEASES.map((name) => ({ name, system: name.replace(/^old-(.*)/, (_, placement) => `${placement}@${baseline}`) }));
		const sweep = { jobs: JOB_NAMES, systems: compared, runs: options.runs ?? RUNS_MIN, warmUps: WARM_UPS, size: scale, dataRoot: options.dataRoot };
		report.failures.push(...(await sweepJobs(report, sweep)));
	}
	report.progress.print(aligned(judge(report).map(cellsOf)));
	report.finish();
	const { text: conclusion, exitCode } = conclude(report, versions.baseline);
	console.log(conclusion);
	process.exitCode = exitCode;
}

/** As a side effect, this detects a wrong path before the first run. */
function versionOf(program: string, args: readonly string[], pattern: RegExp): string {
	return pattern.exec(execFileSync(program, args, { encoding: 'utf8' }))?.[1] ?? 'unknown';
}
