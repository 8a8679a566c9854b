/** `npm run bench -- scale`: measures stores of many gigabytes of Kubernetes objects, and checks the figures against their bounds. */

import { Driver } from '../../test/support/loads/driver.ts';
import { integer, keysOf, number, parseOptions, SET_UP, someOf, text } from '../harness/options.ts';
import { setUp } from '../harness/report.ts';
import { measureCatchUp } from './catch-up.ts';
import { measureCompaction } from './compaction.ts';
import { ensureCorpus } from './corpus.ts';
import { measureHash, measureJoin } from './join.ts';
import { measureLarge } from './large.ts';
import { measureLeases } from './leases.ts';
import { measureMaintenance } from './maintenance.ts';
import { SYSTEMS } from './member.ts';
import { Run } from './run.ts';
import { GIGABYTES_MIN, measureSpace } from './space.ts';
import { measureSteady } from './steady.ts';
import { measureVoter } from './voter.ts';

/** In the order in which they run: the cases that change the filled stores the least come first. */
const CASES = {
	hash: measureHash,
	join: measureJoin,
	voter: measureVoter,
	'catch-up': measureCatchUp,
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

const OPTIONS = {
	cases: someOf(keysOf(CASES)),
	systems: someOf(keysOf(SYSTEMS), 'etcd,own,off'),
	gigabytes: number(null, GIGABYTES_MIN, `the keys and values written by the fill (${GIGABYTES}; ${LARGE_GIGABYTES} for large)`),
	seconds: number(10, 1, 'measured time of each load'),
	minutes: number(40, 1, 'duration of steady'),
	runs: integer(3, 1, 'runs of each measurement, except in leases, large and steady'),
	pause: number(0, 0, 'idle seconds before the loads of join, space and compaction, for a machine that is still busy with earlier I/O'),
	kubeApiserver: text('FILE', null, 'the binary that makes the corpus, if it is not cached (the one of the tests)'),
	sample: text('FILE', null, `only write the first ${SAMPLE_WRITES} keys and values of a fill to a file`),
	out: text('FILE', null, '(a timestamped file in bench/results)'),
	...SET_UP,
};

export async function benchScale(args: readonly string[]): Promise<void> {
	const values = parseOptions(
		'scale [options]     the system off is own without compression, and only runs in space, voter and catch-up',
		OPTIONS,
		args,
	);
	const { cases } = values;
	const sizes = { gigabytes: values.gigabytes ?? GIGABYTES, largeGigabytes: values.gigabytes ?? LARGE_GIGABYTES };
	const corpus = await ensureCorpus(values.kubeApiserver);
	if (values.sample !== null) {
		const driver = new Driver(1, null);
		await driver.run({ mode: 'corpus', path: corpus });
		await driver.run({ mode: 'sample', path: values.sample, keys: SAMPLE_WRITES });
		driver.close();
		return;
	}
	// In `large` alone, the size is that of quorate's store, and etcd stays within its documented limit.
	const etcdLimit = cases.join() === 'large' && { gigabytes: Math.min(sizes.gigabytes, GIGABYTES) };
	const options = { ...values, ...sizes, ...etcdLimit, corpus };
	const run = new Run(options, setUp('scale', options, values.out));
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
	run.report.finish();
	if (run.failures.length > 0) {
		throw new Error(run.failures.join('\n'));
	}
}
