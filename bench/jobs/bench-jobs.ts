/** `npm run bench -- jobs`: times lists, counts, snapshots, leases and other bulk operations against the latest etcd. See bench/README.md. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { startMember, startNewEtcd } from '../../test/support/member.ts';
import { etcdProgram } from '../load/etcd.ts';
import { setUp } from '../load/set-up.ts';
import { toCount } from '../size/size-options.ts';
import { describeFinding, type Finding, isMet } from '../targets/finding.ts';
import { JOBS, type Job } from './jobs.ts';
import { type JobServer, measure, populate, stopServers } from './servers.ts';

const FLAGS = { 'quota-backend-bytes': String(16 * 2 ** 30) };
const DATA_ROOT = '.prove/bench';

const HELP = `npm run bench -- jobs [options]
  --jobs LIST          any of ${JOBS.map(({ name }) => name).join(', ')} (all)
  --keys N             keys in the store, a multiple of 100 (100000)
  --runs N             alternating runs per job and system, after one warm-up run (9)
  --placement NAME     quorate's placement (auto)
  --no-build           use the existing dist/`;

export async function benchJobs(args: readonly string[]): Promise<void> {
	const text = { type: 'string' } as const;
	const flag = { type: 'boolean' } as const;
	const { values } = parseArgs({ args: [...args], options: { jobs: text, keys: text, runs: text, placement: text, 'no-build': flag, help: flag } });
	if (values.help === true) {
		console.log(HELP);
		return;
	}
	const keys = toCount('keys', values.keys ?? '100000');
	const runs = toCount('runs', values.runs ?? '9');
	const jobs = selectJobs(values.jobs);
	const machine = setUp({ isBuilt: values['no-build'] === true, dataRoot: DATA_ROOT });
	process.env['QUORATE_DIST'] = '1';
	const servers: JobServer[] = [];
	const findings: (Finding & { readonly times: readonly (readonly number[])[] })[] = [];
	try {
		servers.push(await populate(await startMember({ flags: { placement: values.placement ?? 'auto', ...FLAGS } }), keys));
		servers.push(await populate(await startNewEtcd(await etcdProgram('etcd'), { flags: FLAGS }), keys));
		for (const job of jobs) {
			const timings = await measure(job, servers, runs);
			const [ours = Number.NaN, theirs = Number.NaN] = timings.map(({ milliseconds }) => milliseconds);
			const finding = { what: job.name, ours, theirs, unit: 'ms', bound: { most: job.most } };
			findings.push({ ...finding, times: timings.map(({ times }) => times) });
			console.log(`${describeFinding(finding)}; CPU ${timings.map(({ cpuMilliseconds }) => cpuMilliseconds.toFixed(0)).join(' to ')} ms`);
		}
		mkdirSync('bench/results', { recursive: true });
		writeFileSync('bench/results/jobs.json', `${JSON.stringify({ machine, keys, runs, findings }, null, '\t')}\n`);
		console.log(`${findings.filter(isMet).length} of ${findings.length} bounds met; written to bench/results/jobs.json`);
	} finally {
		await stopServers(servers);
	}
}

function selectJobs(list: string | undefined): readonly Job[] {
	const names = list?.split(',') ?? JOBS.map(({ name }) => name);
	const unknown = names.find((name) => !JOBS.some((job) => job.name === name));
	if (unknown !== undefined) {
		throw new Error(`--jobs must be one of ${JOBS.map(({ name }) => name).join(', ')}, got ${unknown}`);
	}
	return JOBS.filter(({ name }) => names.includes(name));
}
