/** `npm run bench -- load`: runs named cases, or else loads of the stock client. Loads neither build the product nor write a result file. */

import { IMPAIRMENTS, impair, layoutFor } from '../harness/impairments.ts';
import { LOAD_KINDS, parseLoad } from '../harness/loads.ts';
import { DATA_ROOT, integer, number, type Option, parseOptions, SEED, TLS, timing, toggle } from '../harness/options.ts';
import { spread } from '../harness/results.ts';
import { describeSample, FIGURES, type Figure, type Sample } from '../harness/sample.ts';
import { CONNECTIONS, withSession } from '../harness/session.ts';
import { CASE_SETS, parseCases, runCases } from './case-sets.ts';

const USAGE = `load SET|CASE... [options]     runs a set, or some of its cases; load SET --help lists the options
${CASE_SETS.map(({ name, takes, cases }) => `  ${name.padEnd(23)}${takes}${cases.length > 0 ? ': ' : ''}${cases.join(', ')}`).join('\n')}

npm run bench -- load LOAD... [options]     uses the existing dist/; the loads run in order on one cluster
  LOAD                   KIND@CLIENTS or KIND@full (closed loop), KIND@RATE/s (open loop); put@1+watch adds a watcher
                         kinds: ${LOAD_KINDS.join(', ')}; the mix needs --seconds 5 to include a compaction`;

const repeated = (argument: string, about: string): Option<readonly string[]> => ({ argument, about, read: (given) => given });
const OPTIONS = {
	positionals: repeated('LOAD', ''),
	system: repeated('SYSTEM', "etcd or PLACEMENT[@CHECKOUT], then flags: 'own --api-workers 4'; repeat it for ratios to the first (own)"),
	members: integer(1, 1, 'cluster size'),
	connections: integer(CONNECTIONS, 1, 'connections that the clients share'),
	tls: TLS,
	restart: toggle('restart the cluster after it was filled'),
	...timing({ runs: 1, seconds: 3, warmup: 2 }),
	rtt: number(null, 0, 'between members, in milliseconds; needs root'),
	...IMPAIRMENTS,
	seed: SEED,
	dataRoot: DATA_ROOT,
};

export async function benchLoad(args: readonly string[]): Promise<void> {
	const cases = parseCases(args);
	if (cases !== null) {
		return runCases(cases);
	}
	const { positionals: loads, warmup, seconds, ...options } = parseOptions(USAGE, OPTIONS, args);
	if (loads.length === 0) {
		return benchLoad(['--help']);
	}
	loads.forEach(parseLoad);
	const systems = options.system.length > 0 ? options.system : ['own'];
	/** Indexed by load, system and run. */
	const samples = loads.map(() => systems.map((): Sample[] => []));
	for (let run = options.runs; run > 0; run--) {
		for (const [at, system] of systems.entries()) {
			await withSession({ ...options, ...layoutFor(options), hasTls: options.tls, system }, async (session) => {
				const { network, volumes } = session.cluster;
				if (options.restart || network !== null || volumes.length > 0) {
					for (const load of loads) {
						await session.fill(load);
					}
				}
				await impair(session.cluster, options);
				if (options.restart) {
					await session.restart();
				}
				for (const [i, load] of loads.entries()) {
					const sample = await session.measure(load, { warmup, seconds });
					samples[i]?.[at]?.push(sample);
					console.log(`${load} on ${system}\n${describeSample(sample)}`);
				}
			});
		}
	}
	for (const [i, [first = [], ...others]] of samples.entries()) {
		for (const [at, other] of others.entries()) {
			console.log(`${loads[i]}: ${systems[at + 1]} / ${systems[0]}\n    ${describeRatios(other, first)}`);
		}
	}
}

function describeRatios(of: readonly Sample[], to: readonly Sample[]): string {
	const shown = (Object.keys(FIGURES) as Figure[]).flatMap((figure) => {
		const { median } = spread(of.map(({ figures }, run) => (figures[figure] ?? Number.NaN) / (to[run]?.figures[figure] ?? Number.NaN)));
		return Number.isFinite(median) ? [`${FIGURES[figure][0]} ${median.toFixed(2)}`] : [];
	});
	return shown.join(', ');
}
