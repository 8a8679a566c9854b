/** `npm run bench -- load jobs`: times every job of bench/jobs beside etcd, and prints the ratios, worst first. */
import { dirname, join } from 'node:path';
import { ETCD_VERSION } from '../../test/support/from-etcd/etcd-from-go.ts';
import { integer, list, number, option, type SET_UP, type Values } from '../harness/options.ts';
import type { Report } from '../harness/report.ts';
import type { Measured } from '../harness/results.ts';
import { advance, BULK_WORKS, type Filled } from '../jobs/bulk.ts';
import { writeProfile } from '../jobs/profile.ts';
import { rankingOf } from '../jobs/ranking.ts';
import { isEtcd } from '../jobs/setups.ts';
import { type Sweep, sweepJobs, timeRun } from '../jobs/sweep.ts';
import { JOB_NAMES, selectJobs } from '../jobs/table.ts';
import { COMPARED } from '../runner/systems.ts';

export { populate } from '../jobs/bulk.ts';
export { JOB_NAMES } from '../jobs/table.ts';

const RUNS = 5;
const WARM_UPS = 2;

export const JOB_OPTIONS = {
	jobs: option('LIST', 'all', selectJobs, 'names of jobs, which load --help lists, or prefixes such as v2 or watch-'),
	systems: list('etcd,own,single', String, 'etcd or PLACEMENT[@CHECKOUT], then flags; the ratios are to the first'),
	runs: integer(RUNS, 1, 'alternating runs'),
	warmUps: integer(WARM_UPS, 0, 'runs of each job before the measured ones'),
	size: number(1, 0.001, 'scales the keys or watchers of a job that has many, and the requests of any other job'),
	profile: list('none', String, 'threads to profile after each job, while it repeats: main, or actors such as api/0,store/0'),
};

export async function measureJobs(report: Report, options: Values<typeof JOB_OPTIONS & typeof SET_UP>): Promise<void> {
	if (options.systems.length === 0 || new Set(options.systems).size < options.systems.length) {
		throw new Error(`--systems must list one or more different systems, got ${options.systems.join(',') || 'none'}`);
	}
	const systems = options.systems.map((name) => ({ name, system: options.profile.length === 0 || isEtcd(name) ? name : `${name} --enable-pprof` }));
	const afterJob: Sweep['afterJob'] = async (job, target, repeat) => {
		for (const thread of target.isEtcd ? [] : options.profile) {
			const path = join(dirname(report.path), `${[job, target.name, thread].join('-').replace(/\W+/g, '-')}.cpuprofile`);
			report.save();
			await writeProfile(target, { thread, path }, repeat);
			report.progress.print(`written to ${path}`);
		}
	};
	const failures = await sweepJobs(report, { ...options, systems, afterJob });
	report.save({ failures, etcd: ETCD_VERSION });
	report.progress.print([rankingOf(report, options.systems), ...failures.map((failure) => `FAILED ${failure}`)].join('\n'));
	if (failures.length > 0) {
		process.exitCode = 1;
	} else if (isComplete(options)) {
		report.record('jobs');
	}
}

/** Only a sweep of all jobs with the default options may be published. */
function isComplete({ jobs, systems, runs, warmUps, size, profile }: Values<typeof JOB_OPTIONS>): boolean {
	const hasAll = jobs.length === JOB_NAMES.length && systems.join() === COMPARED.join();
	return hasAll && runs === RUNS && warmUps === WARM_UPS && size === 1 && profile.length === 0;
}

/** Times one bulk job on members that the caller has populated, and prints it. */
export async function measureJob(
	report: Report,
	plan: { readonly step: keyof typeof BULK_WORKS; readonly systems: readonly Filled[]; readonly runs: number; readonly warmUps: number },
): Promise<void> {
	const work = (filled: Filled): Promise<unknown> => BULK_WORKS[plan.step](filled);
	for (let run = 0; run < plan.warmUps; run++) {
		for (const filled of plan.systems) {
			await advance(filled);
			await work(filled);
		}
	}
	await report.alternate(plan, async (filled): Promise<Measured> => {
		await advance(filled);
		return timeRun({ work: () => work(filled) }, filled.session.member.pids);
	});
}
