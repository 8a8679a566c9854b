/** `npm run bench -- idle`: the anonymous memory of an empty member without clients. It does not build the product or write a result file. */

import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { makeTempDirectory } from '../../test/support/cleanup.ts';
import { usageOf } from '../../test/support/processes/usage.ts';
import { BenchCluster } from '../harness/cluster.ts';
import { DATA_ROOT, integer, number, parseOptions, text, toggle } from '../harness/options.ts';
import { showSpread, spread } from '../harness/results.ts';
import { aligned, megabytesOf } from '../harness/sample.ts';

interface Round {
	readonly seconds: number;
	readonly dataRoot: string;
	/** The parent of the systems' code caches. */
	readonly caches: string;
}

const SYSTEMS = ['single', 'own --api-workers 1', 'own --api-workers 8'];
/** A member has saved its code cache after this time. */
const WARM_UP_SECONDS = 5;
const OPTIONS = {
	baseline: text('CHECKOUT', null, 'another built checkout to compare with'),
	runs: integer(3, 1, 'alternating runs'),
	seconds: number(60, 0, 'the time from readiness to the measurement'),
	cold: toggle('start without a code cache, as after an installation'),
	dataRoot: DATA_ROOT,
};

export async function benchIdle(args: readonly string[]): Promise<void> {
	const { baseline, runs, seconds, cold, dataRoot } = parseOptions('idle [options]     uses the existing dist/', OPTIONS, args);
	const baselineOf = (system: string): string => system.replace(/^\w+/, (placement) => `${placement}@${baseline}`);
	const systems = SYSTEMS.flatMap((system) => (baseline === null ? [system] : [baselineOf(system), system]));
	const caches = makeTempDirectory('code-caches');
	if (!cold) {
		await measureRound(systems, { seconds: WARM_UP_SECONDS, dataRoot, caches });
	}
	const rounds: (readonly number[])[] = [];
	for (let run = 0; run < runs; run++) {
		rounds.push(await measureRound(systems, { seconds, dataRoot, caches: cold ? join(caches, `run-${run}`) : caches }));
	}
	const megabytes = (system: string): readonly number[] => rounds.map((round) => round[systems.indexOf(system)] ?? Number.NaN);
	const rows = SYSTEMS.map((system) => {
		const [current, earlier] = [megabytes(system), megabytes(baselineOf(system))];
		const comparison = baseline === null ? [] : [showSpread(earlier), (spread(current).median / spread(earlier).median).toFixed(2)];
		return [system, showSpread(current), ...comparison];
	});
	console.log(aligned([['', 'anonymous MB', ...(baseline === null ? [] : ['baseline', 'ratio of the medians'])], ...rows]));
}

/** Returns the megabytes of each system. The members start one after another, and wait at the same time. */
async function measureRound(systems: readonly string[], { seconds, dataRoot, caches }: Round): Promise<readonly number[]> {
	const clusters: BenchCluster[] = [];
	const results: Promise<number>[] = [];
	try {
		for (const [i, system] of systems.entries()) {
			const env = { NODE_COMPILE_CACHE: join(caches, String(i)) };
			const cluster = await BenchCluster.start({ system, dataRoot, member: () => ({ env }) });
			clusters.push(cluster);
			results.push(pause(seconds * 1_000).then(() => megabytesOf(usageOf(cluster.pids).anonymousMiB)));
		}
		const megabytes = await Promise.all(results);
		// A member that has exited or hangs must not count as a small one.
		await Promise.all(clusters.map((cluster) => cluster.leader()));
		return megabytes;
	} finally {
		await Promise.all(clusters.map((cluster) => cluster.destroy()));
	}
}
