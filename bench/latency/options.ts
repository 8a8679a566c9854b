/** Command-line options of `npm run bench -- leader-latency`. */
import { parseArgs } from 'node:util';
import { MODES, type Mode } from '../load/options.ts';
import { type Scenario, scenariosNamed, scenariosOf } from './scenarios.ts';

export interface LatencyOptions {
	readonly scenarios: readonly Scenario[];
	readonly modes: readonly Mode[];
	readonly against: 'etcd' | null;
	readonly firstRate: number;
	readonly mostRate: number;
	readonly runs: number;
	readonly seconds: number;
	readonly warmupSeconds: number;
	readonly drainSeconds: number;
	/** The p99 limits for the knee searches, in milliseconds. An empty list disables the searches. */
	readonly kneeLimits: readonly number[];
	readonly failOvers: readonly Scenario[];
	readonly kills: number;
	readonly connections: number;
	readonly outstandingMax: number;
	readonly keys: number;
	readonly valueBytes: number;
	readonly seed: number;
	/** Additional flags for quorate. */
	readonly flags: readonly string[];
	readonly isBuilt: boolean;
	readonly dataRoot: string;
	readonly out: string | null;
}

export const LATENCY_HELP = `npm run bench -- leader-latency [options]     without options: the overview, which takes under three minutes
  --overview           run the overview, which has its own options: --overview --help
  --against etcd       also measure etcd, in alternating runs
  --members LIST       cluster sizes: 1, 3 or 5 (1,3)
  --scenarios LIST     scenarios for those sizes (all): N, N-follower, N-slow, N-down, N-1ms, N-10ms, N-50ms, N-150ms
  --modes LIST         ${MODES.join(', ')} (put,get,mixed; only the first in scenarios with a degraded link or member)
  --rates FIRST-MOST   requests per second, doubled from FIRST until MOST or until all systems saturate (250-64000)
  --runs N             runs per rate and system (5), each of --seconds S (2), after --warmup S (0.5)
  --drain S            how long to wait for outstanding responses after a run (3)
  --knees LIST         p99 limits in milliseconds for which to find the highest rate, or none (10,25,50)
  --fail-over LIST     scenarios in which the leader is killed, or none (3,3-1ms)
  --kills N            (50)
  --connections N      (16), --outstanding N  maximum requests in flight (4096)
  --keys N             (10000), --value-bytes N (256), --seed N (random, printed)
  --flags 'FLAGS'      additional flags for quorate, separated by spaces
  --data-root DIR      parent of the data directories, which selects the disk to measure (.prove/bench)
  --out NAME           bench/results/NAME.json and .html (leader-latency, the time and the commit)
  --no-build           use the existing dist/
  --quick              smoke test with one short run each and two kills; the figures are meaningless
  --cases LIST         run the leadership cases instead, which have their own options: --cases all --help`;

const QUICK = { runs: '1', seconds: '1', warmup: '0.3', drain: '1', kills: '2', rates: '500-4000', knees: '25' } as const;
const STRING_OPTIONS =
	'members scenarios modes rates runs seconds warmup drain knees kills connections outstanding keys value-bytes seed against'.split(' ');

/** Throws an Error with a message for the user if an option is invalid. */
export function parseLatencyOptions(args: readonly string[]): LatencyOptions | 'help' {
	const text = { type: 'string' } as const;
	const flag = { type: 'boolean' } as const;
	const names = Object.fromEntries([...STRING_OPTIONS, 'fail-over', 'flags', 'data-root', 'out'].map((name) => [name, text]));
	const parsed = parseArgs({ args: [...args], options: { ...names, 'no-build': flag, quick: flag, help: flag } });
	const values: Readonly<Record<string, unknown>> = parsed.values;
	if (values['help'] === true) {
		return 'help';
	}
	const quick: Readonly<Record<string, string>> = values['quick'] === true ? QUICK : {};
	const given = (name: string, fallback: string): string => {
		const value: unknown = values[name];
		return typeof value === 'string' ? value : (quick[name] ?? fallback);
	};
	const number = (name: string, fallback: number, min: number): number => atLeast(name, given(name, `${fallback}`), min);
	if (given('against', 'etcd') !== 'etcd') {
		throw new Error(`--against must be etcd, got ${given('against', '')}`);
	}
	const sizes = listOf(given('members', '1,3')).map((size) => memberCount(size));
	const rates = given('rates', '250-64000').split('-');
	return {
		scenarios: values['scenarios'] === undefined ? sizes.flatMap(scenariosOf) : scenariosNamed(listOf(given('scenarios', '')), sizes),
		modes: listOf(given('modes', 'put,get,mixed')).map(modeNamed),
		against: values['against'] === undefined ? null : 'etcd',
		firstRate: atLeast('rates', rates[0] ?? '', 1),
		mostRate: atLeast('rates', rates[1] ?? rates[0] ?? '', 1),
		runs: number('runs', 5, 1),
		seconds: number('seconds', 2, 0.1),
		warmupSeconds: number('warmup', 0.5, 0),
		drainSeconds: number('drain', 3, 0),
		kneeLimits: listOf(given('knees', '10,25,50')).map((limit) => atLeast('knees', limit, 0.1)),
		failOvers: scenariosNamed(listOf(given('fail-over', sizes.includes(3) ? '3,3-1ms' : 'none')), sizes).map(hasSurvivors),
		kills: number('kills', 50, 1),
		connections: number('connections', 16, 1),
		outstandingMax: number('outstanding', 4_096, 1),
		keys: number('keys', 10_000, 1),
		valueBytes: number('value-bytes', 256, 1),
		seed: values['seed'] === undefined ? Math.floor(Math.random() * 2 ** 31) : number('seed', 0, 0),
		flags: listOf(given('flags', ''), ' '),
		isBuilt: values['no-build'] === true,
		dataRoot: given('data-root', '.prove/bench'),
		out: values['out'] === undefined ? null : given('out', ''),
	};
}

function listOf(text: string, separator = ','): readonly string[] {
	return text === 'none' ? [] : text.split(separator).filter((each) => each !== '');
}

function modeNamed(name: string): Mode {
	const mode = MODES.find((known) => known === name);
	if (mode === undefined) {
		throw new Error(`--modes must be one of ${MODES.join(', ')}, got ${name}`);
	}
	return mode;
}

function memberCount(text: string): number {
	const count = Number(text);
	if (![1, 3, 5].includes(count)) {
		throw new Error(`--members must be 1, 3 or 5, got ${text}`);
	}
	return count;
}

function hasSurvivors(scenario: Scenario): Scenario {
	if (scenario.members < 3 || scenario.isOneDown) {
		throw new Error(`--fail-over ${scenario.name}: a quorum must remain after the leader is killed`);
	}
	return scenario;
}

function atLeast(option: string, value: string, min: number): number {
	const number = Number(value);
	if (value === '' || !Number.isFinite(number) || number < min) {
		throw new Error(`--${option} must be a number of at least ${min}, got ${value}`);
	}
	return number;
}
