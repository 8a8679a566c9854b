/**
 * `npm run bench -- sweep`: runs one load per bottleneck with each combination of placement and worker counts, and writes the best combination as a
 * config file. The result applies only to this machine, this disk and these loads.
 */

import { availableParallelism } from 'node:os';
import { parseLoad } from '../harness/loads.ts';
import { integer, list, parseOptions, SEED, SET_UP, TLS, text, timing } from '../harness/options.ts';
import { resultPath, setUp } from '../harness/report.ts';
import { aligned } from '../harness/sample.ts';
import { MANY_CONNECTIONS, withSession } from '../harness/session.ts';
import { BOTTLENECKS, candidatesFor, configOf, judge, nameOf, rankingOf, type SweepRun } from './candidates.ts';

const OPTIONS = {
	rows: list(Object.keys(BOTTLENECKS).join(','), String, 'loads in the syntax of npm run bench -- load, such as mix@full'),
	members: integer(1, 1, 'cluster size'),
	tls: TLS,
	connections: integer(MANY_CONNECTIONS, 1, 'connections that the clients share'),
	...timing({ runs: 3, seconds: 2, warmup: 2 }),
	out: text('NAME', null, 'bench/results/NAME.json, and NAME.yml with the best setting'),
	seed: SEED,
	...SET_UP,
};

export async function benchSweep(args: readonly string[]): Promise<void> {
	const options = parseOptions('sweep [options]', OPTIONS, args);
	const { rows: loads, runs: rounds, warmup, seconds } = options;
	loads.forEach(parseLoad);
	const report = setUp('sweep', options, options.out && resultPath(options.out));
	const candidates = candidatesFor(availableParallelism());
	const runs: SweepRun[] = [];
	for (let round = 0; round < rounds; round++) {
		for (const [at, candidate] of candidates.map(nameOf).entries()) {
			report.progress.show((round + at / candidates.length) / rounds, candidate);
			await withSession({ ...options, hasTls: options.tls, system: candidate }, async (session) => {
				for (const load of loads) {
					runs.push({ candidate, ...(await session.measure(load, { warmup, seconds })) });
				}
			});
		}
	}
	report.progress.print('The score is the cost relative to the best candidate, which has 1. Figures are min / median / max.');
	for (const load of loads) {
		console.log(`\n${load}  ${BOTTLENECKS[load] ?? ''}\n${aligned(rankingOf(runs.filter((run) => run.load === load)))}`);
	}
	const verdicts = judge(runs);
	console.log(`\nall loads\n${aligned(verdicts.map(({ candidate, score }) => [score.toFixed(2), candidate]))}\n`);
	const best = candidates.find((candidate) => nameOf(candidate) === verdicts[0]?.candidate);
	if (best === undefined) {
		throw new Error('every candidate had failed requests');
	}
	const { machine } = report.head;
	const measured = `The best of ${candidates.length} settings by npm run bench -- sweep: ${machine.cores} cores, ${machine.date}, ${machine.commit}`;
	console.log(`the best setting for this machine, as a config file:\n${configOf(best, measured)}`);
	report.save({ runs, verdicts });
	report.finish({ yml: configOf(best, measured) });
}
