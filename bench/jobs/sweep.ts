/** Times jobs on several systems in alternating runs. Only the clusters of one setup run at a time. */

import { must } from '../../src/base/assert.ts';
import type { Report } from '../harness/report.ts';
import { grouped, type Measured } from '../harness/results.ts';
import { sum } from '../harness/sample.ts';
import { secondsOf } from '../harness/session.ts';
import { perRequest, readThreads } from '../harness/threads.ts';
import type { Job, Run } from './job.ts';
import { type SetupName, type System, Target } from './setups.ts';
import { JOBS } from './table.ts';

export interface Sweep {
	readonly jobs: readonly string[];
	readonly systems: readonly System[];
	readonly runs: number;
	readonly warmUps: number;
	readonly size: number;
	readonly dataRoot: string;
	/** Called for each system after the runs of a job. `repeat` runs the job once more. */
	readonly afterJob?: (job: string, target: Target, repeat: () => Promise<unknown>) => Promise<void>;
}

/** The figures that a regression check compares with the last release. */
const GUARDED = ['time'] as const;

/** Adds a sample to the report for each run, with the job's name as its step. Returns a line for each job that failed, which has no samples. */
export async function sweepJobs(report: Report, sweep: Sweep): Promise<readonly string[]> {
	const failures: string[] = [];
	let done = 0;
	for (const [setup, names] of grouped(sweep.jobs, (name) => jobOf(name).setup)) {
		const targets: Target[] = [];
		try {
			for (const system of sweep.systems) {
				targets.push(await Target.open(system, { setup: setup as SetupName, dataRoot: sweep.dataRoot }));
			}
			for (const name of names) {
				report.progress.show(done++ / sweep.jobs.length, name);
				await measureJob(report, { name, targets }, sweep).catch((error: Error) => {
					failures.push(error.message);
					report.progress.print(`FAILED ${error.message}`);
				});
				report.save();
			}
		} finally {
			await Promise.all(targets.map((target) => target.close()));
		}
	}
	return failures;
}

/** The CPU time is that of the processes `pids`. */
export async function timeRun(run: Run, pids: readonly number[]): Promise<Measured> {
	const before = readThreads(pids);
	const time = 1_000 * (await secondsOf(() => run.work()));
	const cpuTime = sum(perRequest(before, readThreads(pids), 1).map((thread) => thread.cpuMicroseconds)) / 1_000;
	await run.finish?.();
	return { figures: { time, cpuTime } };
}

async function measureJob(report: Report, { name, targets }: { readonly name: string; readonly targets: readonly Target[] }, sweep: Sweep) {
	const measure = async (target: Target): Promise<Measured> => {
		try {
			return await timeRun(await jobOf(name).prepare(target, { name, size: sweep.size }), target.pids);
		} catch (cause) {
			throw new Error(`${name} on ${target.name}: ${cause instanceof Error ? cause.message : cause}`, { cause });
		}
	};
	const samples = [];
	for (let run = 1 - sweep.warmUps; run <= sweep.runs; run++) {
		for (const target of targets) {
			samples.push({ step: name, system: target.name, run, guarded: GUARDED, ...(await measure(target)) });
		}
	}
	report.samples.push(...samples.filter(({ run }) => run > 0));
	for (const target of targets) {
		await sweep.afterJob?.(name, target, () => measure(target));
	}
}

function jobOf(name: string): Job {
	return must(JOBS[name], 'a job');
}
