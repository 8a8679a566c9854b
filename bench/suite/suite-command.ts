/** `npm run bench -- suite`: compares this build with etcd, and fails on a regression against the last release. */

import { execFileSync } from 'node:child_process';
import { resolve } from 'node:path';
import { ETCD_VERSION } from '../../test/support/from-etcd/etcd-from-go.ts';
import { LAST_RELEASE, releaseFolder } from '../../test/support/members/releases.ts';
import { LAUNCHER } from '../harness/member.ts';
import { integer, number, parseOptions, SEED, SET_UP, someOf, text, toggle } from '../harness/options.ts';
import { setUp } from '../harness/report.ts';
import { notesOf, tableOf } from '../harness/results.ts';
import { aligned, describeSample } from '../harness/sample.ts';
import { CASES, type Case } from './cases.ts';
import { cellsOf, conclude, judge } from './regressions.ts';
import { RESULTS, type Recorded, type Results } from './results.ts';
import { runCase, systemsOf } from './run-case.ts';

/** Caps a step's weight in the progress bar, because a step that waits for an event ends long before its time limit. */
const STEP_SECONDS_MAX = 10;

const USUAL_CASES = CASES.filter(({ isOptional }) => !isOptional).map(({ name }) => name);
const CASE_NAMES = CASES.map(({ name }) => name);
const OPTIONS = {
	cases: someOf(CASE_NAMES, USUAL_CASES.join(',')),
	runs: integer(5, 1, 'alternating runs'),
	baseline: text('DIR', null, 'a built checkout to compare with (the last release, built from the git history)'),
	kubeApiserver: text('FILE', null, 'the binary whose startup is timed; without it, that step is skipped'),
	scale: number(1, 0.01, 'multiplies all durations; use less than 1 only for a smoke test'),
	out: text('FILE', null, `(${RESULTS} for all cases at scale 1, otherwise a timestamped file)`),
	verbose: toggle('print every sample'),
	seed: SEED,
	...SET_UP,
};

export async function benchSuite(args: readonly string[]): Promise<void> {
	const options = parseOptions('suite [options]', OPTIONS, args);
	const { runs, seed, kubeApiserver } = options;
	const cases = CASES.filter(({ name }) => options.cases.includes(name));
	const isWhole = USUAL_CASES.every((name) => options.cases.includes(name)) && options.scale === 1;
	const report = setUp('suite', options, options.out ?? (isWhole ? RESULTS : null));
	const { progress, path } = report;
	const samples: Recorded[] = [];
	const failures: string[] = [];
	const fail = (reason: string): void => {
		failures.push(reason);
		progress.print(`FAILED ${reason}`);
	};
	const baseline =
		options.baseline ??
		(await releaseFolder(LAST_RELEASE).catch((error) => {
			fail(`the last release could not be built: ${error}`);
			return null;
		}));
	const runOptions = { ...options, baseline };
	const versions = {
		etcd: ETCD_VERSION,
		baseline: baseline && versionOf(process.execPath, [resolve(baseline, LAUNCHER), '--version'], /quorate\D*(\d\S*)/i),
		kubeApiserver: kubeApiserver && versionOf(kubeApiserver, ['--version'], /v(\d\S*)/),
	};
	const results: Results = { machine: report.head.machine, seed, scale: options.scale, versions, failures, samples };
	const secondsOf = ({ steps }: Case): number => steps.reduce((sum, { seconds }) => sum + Math.min(seconds, STEP_SECONDS_MAX), 0);
	const total = cases.reduce((sum, each) => sum + runs * systemsOf(each, runOptions).length * secondsOf(each), 0);
	let done = 0;
	for (const each of cases) {
		await runCase(each, runOptions, (systemRun) => {
			const what = `${each.name} on ${systemRun.system}, run ${systemRun.run}`;
			samples.push(...systemRun.samples);
			for (const sample of options.verbose ? systemRun.samples : []) {
				const busy = sample.busyPercent === undefined ? '' : `, machine ${sample.busyPercent.toFixed(0)} % busy`;
				progress.print(`${sample.step} on ${systemRun.system}: ${sample.load}${busy}\n${describeSample(sample)}`);
			}
			if (systemRun.failure !== null) {
				fail(`${what}: ${systemRun.failure}`);
			}
			report.save(results);
			done += secondsOf(each);
			progress.show(done / total, what);
		});
		progress.print(describeCase(each, results));
	}
	const { text: conclusion, exitCode } = conclude(results);
	progress.print(`written to ${path}\n${conclusion}`);
	process.exitCode = exitCode;
}

/** Shows the figures beside etcd's, and then the verdicts against the baseline. */
function describeCase({ name, title }: Case, results: Results): string {
	const isOfCase = ({ step }: { readonly step: string }): boolean => step.startsWith(`${name}/`);
	const samples = ['own', 'single', 'etcd'].flatMap((system) => results.samples.filter((sample) => sample.system === system && isOfCase(sample)));
	const tables = [...new Set(samples.map(({ step }) => step))].flatMap((step) => [aligned(tableOf({ samples }, step)), ...notesOf(results, step)]);
	return [title, ...tables, aligned(judge(results).filter(isOfCase).map(cellsOf))].join('\n');
}

/** As a side effect, this detects a wrong path before the first run. */
function versionOf(program: string, args: readonly string[], pattern: RegExp): string {
	return pattern.exec(execFileSync(program, args, { encoding: 'utf8' }))?.[1] ?? 'unknown';
}
