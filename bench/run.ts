/**
 * The entry point of `npm run bench`. Without a subcommand it runs a closed-loop load on quorate or any endpoint, optionally alternating with etcd.
 * The subcommands are suite and load (bench/suite), watch (bench/watch.ts), million-keys (bench/million-keys.ts), auth (bench/auth.ts),
 * leader-latency and compare (bench/latency), sweep (bench/sweep), targets (bench/targets), jobs (bench/jobs), and figures (bench/figures).
 * The subcommand scale is in bench/scale. bench/README.md explains their output.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { benchAuth } from './auth.ts';
import { writeFigures } from './figures/page.ts';
import { benchJobs } from './jobs/bench-jobs.ts';
import { compareFiles } from './latency/compare.ts';
import { benchLeaderLatency } from './latency/leader-latency.ts';
import { HELP, parseOptions, rowName } from './load/options.ts';
import { measureRows, openSystems } from './load/rows.ts';
import { setUp } from './load/set-up.ts';
import type { System } from './load/systems.ts';
import { benchMillionKeys } from './million-keys.ts';
import { benchScale } from './scale/scale-command.ts';
import { benchLoad } from './suite/load-command.ts';
import { benchSuite } from './suite/suite-command.ts';
import { benchSweep } from './sweep/sweep.ts';
import { benchTargets } from './targets/targets.ts';
import { benchWatches } from './watch.ts';

const SUBCOMMANDS: ReadonlyMap<string, (args: readonly string[]) => Promise<void> | void> = new Map([
	['suite', benchSuite],
	['load', benchLoad],
	['scale', benchScale],
	['watch', benchWatches],
	['million-keys', benchMillionKeys],
	['auth', benchAuth],
	['leader-latency', benchLeaderLatency],
	['compare', compareFiles],
	['sweep', benchSweep],
	['targets', benchTargets],
	['jobs', benchJobs],
	['figures', writeFigures],
]);

async function main(): Promise<void> {
	const [first = '', ...rest] = process.argv.slice(2);
	const subcommand = SUBCOMMANDS.get(first);
	if (subcommand !== undefined) {
		await subcommand(rest);
		return;
	}
	const options = parseOptions(process.argv.slice(2));
	if (options === 'help') {
		console.log(HELP);
		return;
	}
	const machine = setUp({ ...options, isBuilt: options.isBuilt || options.target !== null });
	console.log(`config ${JSON.stringify({ ...options, rows: options.rows.map(rowName) })}`);
	console.log('Figures are min / median / max over the runs.');
	const systems: System[] = [];
	try {
		await openSystems(options, systems);
		const measurements = await measureRows(options, systems);
		const path = `bench/results/${machine.date.replace(/[:.]/g, '-')}-${machine.commit}.json`;
		mkdirSync('bench/results', { recursive: true });
		writeFileSync(path, `${JSON.stringify({ machine, options, measurements }, null, '\t')}\n`);
		console.log(`written to ${path}`);
	} finally {
		await Promise.all(systems.map((system) => system.stop()));
	}
}

main().catch((error: unknown) => {
	console.error(error instanceof Error ? error.message : error);
	process.exitCode = 1;
});
