/** `npm run bench -- scale`: measures stores of many gigabytes of Kubernetes objects, and checks the figures against their bounds. */
import { mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { parseArgs } from 'node:util';
import { numberAtLeast } from '../load/options.ts';
import { setUp } from '../load/set-up.ts';
import { Driver } from '../suite/driver.ts';
import { measureCompaction } from './compaction.ts';
import { ensureCorpus } from './corpus.ts';
import { measureHash, measureJoin } from './join.ts';
import { measureLarge } from './large.ts';
import { measureLeases } from './leases.ts';
import { measureMaintenance } from './maintenance.ts';
import { SYSTEMS, type SystemName } from './member.ts';
import { Run } from './run.ts';
import { GIGABYTES_MIN, measureSpace } from './space.ts';
import { measureSteady } from './steady.ts';
import { measureVoter } from './voter.ts';

/** In the order in which they run: the cases that change the filled stores the least come first. */
const CASES = {
	hash: measureHash,
	join: measureJoin,
	voter: measureVoter,
	space: measureSpace,
	leases: measureLeases,
	large: measureLarge,
	compaction: measureCompaction,
	maintenance: measureMaintenance,
	steady: measureSteady,
};
const GIGABYTES = 8;
const LARGE_GIGABYTES = 30;
const SAMPLE_WRITES = 20_000;

const HELP = `npm run bench -- scale [options]
  --cases LIST           ${Object.keys(CASES).join(', ')} (all)
  --systems LIST         etcd, own, single, or off, which is own without compression and only runs in space and voter (etcd,own,off)
  --gigabytes N          the keys and values written by the fill, at least ${GIGABYTES_MIN} (${GIGABYTES}; ${LARGE_GIGABYTES} for large)
  --seconds S            measured time of each load (10)
  --minutes N            duration of steady (40)
  --runs N               runs of each measurement, except in leases, large and steady (3)
  --pause S              idle time before the loads of join, space and compaction, for a machine that is still busy with earlier I/O (0)
  --data-root DIR        parent of the data directories, which are kept and reused (.prove/bench)
  --kube-apiserver PATH  the binary that makes the corpus, if it is not cached (the one of the tests)
  --sample FILE          only write the first ${SAMPLE_WRITES} keys and values of a fill to a file
  --out FILE             (bench/results/scale-DATE.json)
  --no-build             use the existing dist/`;

const OPTIONS = {
	cases: { type: 'string', default: Object.keys(CASES).join(',') },
	systems: { type: 'string', default: 'etcd,own,off' },
	gigabytes: { type: 'string' },
	seconds: { type: 'string', default: '10' },
	minutes: { type: 'string', default: '40' },
	runs: { type: 'string', default: '3' },
	pause: { type: 'string', default: '0' },
	'data-root': { type: 'string', default: '.prove/bench' },
	'kube-apiserver': { type: 'string' },
	sample: { type: 'string' },
	out: { type: 'string' },
	'no-build': { type: 'boolean', default: false },
	help: { type: 'boolean', default: false },
} as const;

export async function benchScale(args: readonly string[]): Promise<void> {
	const { values } = parseArgs({ args: [...args], options: OPTIONS });
	if (values.help) {
		console.log(HELP);
		return;
	}
	const cases = select('--cases', values.cases.split(','), CASES);
	const systems = select<SystemName>('--systems', values.systems.split(','), SYSTEMS);
	const size = values.gigabytes === undefined ? null : numberAtLeast('--gigabytes', values.gigabytes, GIGABYTES_MIN);
	const sizes = { gigabytes: size ?? GIGABYTES, largeGigabytes: size ?? LARGE_GIGABYTES };
	const timing = {
		seconds: numberAtLeast('--seconds', values.seconds, 1),
		minutes: numberAtLeast('--minutes', values.minutes, 1),
		runs: numberAtLeast('--runs', values.runs, 1),
		pauseSeconds: numberAtLeast('--pause', values.pause, 0),
	};
	const corpus = await ensureCorpus(values['kube-apiserver'] ?? null);
	if (values.sample !== undefined) {
		const driver = new Driver(1, null);
		await driver.run({ mode: 'corpus', path: corpus });
		await driver.run({ mode: 'sample', path: values.sample, keys: SAMPLE_WRITES });
		driver.close();
		return;
	}
	const dataRoot = values['data-root'];
	const machine = setUp({ isBuilt: values['no-build'], dataRoot });
	const out = values.out ?? `bench/results/scale-${machine.date.replace(/[:.]/g, '-')}.json`;
	mkdirSync(dirname(out), { recursive: true });
	// In `large` alone, the size is that of quorate's store, and etcd stays within its documented limit.
	const etcdLimit = cases.join() === 'large' && { gigabytes: Math.min(sizes.gigabytes, GIGABYTES) };
	const run = new Run({ cases, systems, ...sizes, ...etcdLimit, ...timing, dataRoot, corpus, out, machine });
	for (const name of cases) {
		console.log(`CASE ${name}`);
		try {
			await CASES[name](run);
		} catch (error) {
			run.failures.push(`${name}: ${error instanceof Error ? error.message : error}`);
			console.log(`FAILED ${run.failures.at(-1)}`);
			await run.closeStores();
		}
	}
	await run.closeStores();
	run.save();
	console.log(`${run.verdicts.filter(({ isMet }) => isMet).length} of ${run.verdicts.length} bounds are met; written to ${out}`);
	if (run.failures.length > 0) {
		throw new Error(run.failures.join('\n'));
	}
}

/** Returns the names in the order of `table`. */
function select<Name extends string>(flag: string, names: readonly string[], table: Readonly<Record<Name, unknown>>): readonly Name[] {
	const known = Object.keys(table) as Name[];
	const unknown = names.find((name) => !Object.hasOwn(table, name));
	if (unknown !== undefined) {
		throw new Error(`${flag} must be one of ${known.join(', ')}, got ${unknown}`);
	}
	return known.filter((name) => names.includes(name));
}
