/** `npm run bench -- leadership`: runs the leadership cases, prints their figures and verdicts, and writes them to a JSON file. */

import { loadavg } from 'node:os';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { integer, parseOptions, QUORATE_FLAGS, RANDOM_SEED, SET_UP, someOf, text, toggle, type Values } from '../harness/options.ts';
import { Progress } from '../harness/progress.ts';
import { resultPath, setUp } from '../harness/report.ts';
import { DISK_CASES } from './disks.ts';
import { DISTURBED_CASES } from './disturbed.ts';
import { type Report, rounded } from './evaluate.ts';
import { FAILOVER_CASES } from './failover.ts';
import { FLAKY_CASE } from './flaky-links.ts';
import { NOISE_CASES } from './noise.ts';
import { PLACEMENT_CASES } from './placement.ts';
import { REPLICA_CASE } from './replica.ts';
import { type Case, type Context, type Evaluate, SYSTEMS } from './trial.ts';

interface Result extends Report {
	readonly case: string;
	readonly system: Context['system'];
}

const STALL_SAMPLE_MS = 50;
const CASES: readonly Case[] = [...FAILOVER_CASES, ...DISTURBED_CASES, FLAKY_CASE, ...NOISE_CASES, ...DISK_CASES, ...PLACEMENT_CASES, REPLICA_CASE];

const USAGE = `leadership [options]     etcd runs only in the cases that apply to it
${CASES.map(({ name, about, seconds }) => `      ${name.padEnd(19)}${about}${seconds === undefined ? '' : ` (${seconds} s)`}`).join('\n')}`;

const OPTIONS = {
	cases: someOf(CASES.map(({ name }) => name)),
	systems: someOf(SYSTEMS),
	together: toggle('run the systems of each case at the same time'),
	kills: integer(50, 1, 'faults in kill, pause, cut and the after- cases; frozen-disk uses at most 3, and replica at most 5'),
	duration: integer(null, 5, 'replaces the seconds shown above; in sites it is the time at each site, and in frozen-disk that of each freeze'),
	rtt: integer(0, 0, 'milliseconds between the members in kill, pause and cut'),
	flags: QUORATE_FLAGS,
	seed: RANDOM_SEED,
	out: text('NAME', null, 'bench/results/NAME.json'),
	...SET_UP,
};

export async function benchCases(args: readonly string[]): Promise<void> {
	const options = parseOptions(USAGE, OPTIONS, args);
	const report = setUp('leadership', options, options.out && resultPath(options.out));
	const results: Result[] = [];
	for (const each of CASES.filter(({ name }) => options.cases.includes(name))) {
		const own = await runCase(each, options);
		results.push(...own);
		console.log([`${each.name}: ${each.about}`, ...own.flatMap(describe)].join('\n'));
		report.save({ results });
	}
	const outcomes = results.flatMap(({ verdicts }) => verdicts.map(({ isMet }) => isMet));
	const count = (outcome: boolean): number => outcomes.filter((each) => each === outcome).length;
	console.log(`${count(true)} passed, ${count(false)} failed; written to ${report.path}`);
	process.exitCode = count(false) > 0 || outcomes.length === 0 ? 1 : 0;
}

async function runCase({ name, hasEtcd, seconds, measure }: Case, options: Values<typeof OPTIONS>): Promise<readonly Result[]> {
	const systems = options.systems.filter((system) => hasEtcd || system !== 'etcd');
	const progress = new Progress(process.stderr);
	const shares = systems.map(() => 0);
	const run = async (system: Context['system'], i: number): Promise<Evaluate> => {
		const stalls = monitorEventLoopDelay({ resolution: STALL_SAMPLE_MS });
		const showProgress = (share: number): void => {
			// Stalls count from the first progress, which follows the start of the members.
			stalls.enable();
			shares[i] = share;
			const done = options.together ? Math.min(...shares) : (i + share) / systems.length;
			progress.show(done, `${name} ${options.together ? systems.join(', ') : system}`);
		};
		const evaluate = await measure({ ...options, system, seconds: options.duration ?? seconds ?? 0, showProgress }).catch(aborted);
		shares[i] = 1;
		stalls.disable();
		const noise = [loadavg()[0] ?? 0, Math.max(0, stalls.max / 1e6 - STALL_SAMPLE_MS)];
		return () => {
			const { figures, verdicts } = evaluate();
			return { figures: { ...figures, 'load average, longest stall of the benchmark ms': noise }, verdicts };
		};
	};
	const pending: Promise<Evaluate>[] = [];
	for (const [i, system] of systems.entries()) {
		pending.push(run(system, i));
		if (!options.together) {
			await pending.at(-1);
		}
	}
	const reports = (await Promise.all(pending)).map((evaluate) => evaluate());
	progress.print('');
	return systems.map((system, i) => {
		const report = reports[i] ?? { figures: {}, verdicts: [] };
		if (system === 'etcd') {
			const unbounded = report.verdicts.filter(({ kind }) => kind === 'bound').map(({ text }) => text.replace(/, at most .*/, ''));
			const verdicts = report.verdicts.filter(({ kind }) => kind === 'setup');
			return { case: name, system, figures: { ...report.figures, 'without bounds': unbounded }, verdicts };
		}
		return { case: name, system, ...report };
	});
}

function aborted(error: unknown): Evaluate {
	const cause = error instanceof Error && error.cause instanceof Error ? ` (${error.cause.message})` : '';
	return () => ({ figures: {}, verdicts: [{ kind: 'setup', text: `the run did not finish: ${error}${cause}`, isMet: false }] });
}

function describe({ system, figures, verdicts }: Result): readonly string[] {
	const textOf = (figure: Report['figures'][string]): string =>
		[figure]
			.flat()
			.map((each) => (typeof each === 'number' ? rounded(each) : `[${each}]`))
			.join(' ') || 'none';
	return [
		`  ${system}`,
		...Object.entries(figures).map(([name, figure]) => `          ${name}: ${textOf(figure)}`),
		...verdicts.map(({ text, isMet }) => `    ${isMet ? 'pass' : 'FAIL'}  ${text}`),
	];
}
