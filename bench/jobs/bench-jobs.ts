/** `npm run bench -- jobs`: lists, counts, large values, leases and the like, beside the newest etcd, run by run in turns. How to read it: bench/README.md. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { fillManyKeys, manyKey } from '../../test/support/many-keys.ts';
import { BY_DEFAULT, type Member, startMember, startNewEtcd } from '../../test/support/member.ts';
import { etcdProgram } from '../load/etcd.ts';
import { usageOf } from '../load/processes.ts';
import { spread } from '../load/report.ts';
import { setUp } from '../load/set-up.ts';
import { toCount } from '../size/size-options.ts';
import { describeFinding, type Finding, isKept } from '../targets/finding.ts';
import { Caller } from './caller.ts';
import { JOBS, type Job, type Stock, VALUE_BYTES } from './jobs.ts';

const FLAGS = { 'quota-backend-bytes': String(16 * 2 ** 30) };
const DATA_ROOT = '.prove/bench';

const HELP = `npm run bench -- jobs [options]
  --jobs LIST          of ${JOBS.map(({ name }) => name).join(', ')} (all)
  --keys N             in the store, in hundreds (100000)
  --runs N             of each job and system, in turns (5), after one that does not count
  --no-build           run dist/ as it is`;

interface Place {
	readonly member: Member;
	readonly caller: Caller;
	readonly stock: Stock;
}

export async function benchJobs(args: readonly string[]): Promise<void> {
	const text = { type: 'string' } as const;
	const flag = { type: 'boolean' } as const;
	const { values } = parseArgs({ args: [...args], options: { jobs: text, keys: text, runs: text, 'no-build': flag, help: flag } });
	if (values.help === true) {
		console.log(HELP);
		return;
	}
	const keys = toCount('keys', values.keys ?? '100000');
	const runs = toCount('runs', values.runs ?? '5');
	const jobs = chosen(values.jobs);
	const machine = setUp({ isBuilt: values['no-build'] === true, dataRoot: DATA_ROOT });
	process.env['QUORATE_DIST'] = '1';
	const places: Place[] = [];
	const findings: Finding[] = [];
	try {
		places.push(await stocked(await startMember({ flags: { ...BY_DEFAULT, ...FLAGS } }), keys));
		places.push(await stocked(await startNewEtcd(await etcdProgram('etcd'), { flags: FLAGS }), keys));
		for (const job of jobs) {
			const { finding, cpu } = await measure(job, places, runs);
			findings.push(finding);
			console.log(`${describeFinding(finding)}; CPU ${cpu}`);
		}
		mkdirSync('bench/results', { recursive: true });
		writeFileSync('bench/results/jobs.json', `${JSON.stringify({ machine, keys, runs, findings }, null, '\t')}\n`);
		console.log(`${findings.filter(isKept).length} of ${findings.length} are kept; written to bench/results/jobs.json`);
	} finally {
		for (const { member, caller } of places) {
			caller.close();
			member.client.close();
			await member.stop();
		}
	}
}

function chosen(list: string | undefined): readonly Job[] {
	const names = list?.split(',') ?? JOBS.map(({ name }) => name);
	const unknown = names.find((name) => !JOBS.some((job) => job.name === name));
	if (unknown !== undefined) {
		throw new Error(`--jobs ${unknown}: not one of ${JOBS.map(({ name }) => name).join(', ')}`);
	}
	return JOBS.filter(({ name }) => names.includes(name));
}

async function stocked(member: Member, keys: number): Promise<Place> {
	await fillManyKeys(member.clientUrl, { keys, versions: 1, valueBytes: VALUE_BYTES });
	const { revision } = await member.client.range(manyKey(0));
	await fillManyKeys(member.clientUrl, { keys: 100 * Math.ceil(keys / 1_000), versions: 1, valueBytes: VALUE_BYTES });
	return { member, caller: new Caller(member.clientUrl), stock: { keys, revision } };
}

/** The members' CPU time says what a job costs even where something else runs on the machine. */
async function measure(job: Job, places: readonly Place[], runs: number): Promise<{ readonly finding: Finding; readonly cpu: string }> {
	const times: number[][] = places.map(() => []);
	const cpu = places.map(() => 0);
	for (let run = 0; run <= runs; run++) {
		for (const [i, { member, caller, stock }] of places.entries()) {
			await job.prepare?.(caller, stock);
			const cpuBefore = cpuOf(member);
			const began = performance.now();
			const said = await job.work(caller, stock);
			if (run > 0) {
				times[i]?.push(typeof said === 'number' ? said : performance.now() - began);
				cpu[i] = (cpu[i] ?? 0) + cpuOf(member) - cpuBefore;
			}
		}
	}
	const [ours = 0, theirs = 0] = times.map((each) => spread(each).median);
	const [cpuOfOurs = 0, cpuOfTheirs = 0] = cpu.map((sum) => sum / runs);
	return {
		finding: { what: job.name, ours, theirs, unit: 'ms', bound: { most: job.most } },
		cpu: `${cpuOfOurs.toFixed(0)} to ${cpuOfTheirs.toFixed(0)} ms`,
	};
}

function cpuOf(member: Member): number {
	return 1_000 * usageOf([member.pid]).cpuSeconds;
}
