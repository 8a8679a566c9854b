/** The options of `npm run bench -- latency`. It measures the overview, unless the options select fixed rates. */
import { IMPAIRMENTS } from '../harness/impairments.ts';
import { KEY_MODES, KEY_SPACE } from '../harness/loads.ts';
import {
	AGAINST,
	atLeast,
	describeOptions,
	integer,
	keysOf,
	list,
	number,
	oneOf,
	option,
	parseOptions,
	QUORATE_FLAGS,
	RANDOM_SEED,
	SET_UP,
	text,
	timing,
	toggle,
	type Values,
} from '../harness/options.ts';
import { REQUESTS } from './requests.ts';
import { FAULT_TOLERANT, SCENARIOS, VARIANTS } from './scenarios.ts';

export const ALL_RATES = '250-64000';
const QUICK = '--runs=1 --seconds=1 --warmup=0.3 --drain=1 --kills=2 --rates=500-4000 --knees=25';

const COMMON = {
	systems: list(
		null,
		checkSystem,
		'etcd, own, single or PLACEMENT@CHECKOUT (etcd if it is built, own, single; at fixed rates, the default placement)',
	),
	flags: QUORATE_FLAGS,
	out: text('NAME', null, 'bench/results/NAME.json, .svg and .html'),
	...SET_UP,
};

const OVERVIEW = {
	overview: toggle('the default'),
	members: integer(3, 3, 'cluster size'),
	rtts: list('2,20', atLeast(0), 'between members, in milliseconds'),
	requests: list('put,txn,get,renew', oneOf(keysOf(REQUESTS)), keysOf(REQUESTS).join(', ')),
	...timing({ runs: 1, seconds: 1, warmup: 6 }),
	mixRate: number(300, 1, 'requests per second of mix'),
	kills: integer(2, 0, 'failovers'),
	slowDisk: number(0, 0, 'delay every fsync of one follower by this many milliseconds; quorate only'),
	...IMPAIRMENTS,
};

const RATES = {
	rates: option('FIRST-MOST', ALL_RATES, parseRates, 'requests per second, doubled until MOST or until all systems saturate'),
	scenarios: list(null, oneOf(SCENARIOS.map(({ name }) => name)), `N${keysOf(VARIANTS).join(', N')} (all, for each N of --members)`),
	quick: toggle(`a smoke test: ${QUICK}`),
	against: AGAINST,
	members: list('1,3', oneOf([1, 3, 5]), 'cluster sizes: 1, 3 or 5'),
	modes: list('put,get,mixed', oneOf(keysOf(KEY_MODES)), `${keysOf(KEY_MODES).join(', ')}; only the first with a degraded link or member`),
	...timing({ runs: 5, seconds: 2, warmup: 0.5 }),
	drain: number(3, 0, 'seconds to wait for outstanding responses after a run'),
	knees: list('10,25,50', atLeast(0.1), 'p99 limits in milliseconds for which to find the highest rate, or none'),
	failOver: list(null, oneOf(FAULT_TOLERANT.map(({ name }) => name)), 'scenarios in which the leader is killed, or none (3,3-1ms)'),
	kills: integer(50, 1, 'kills in each of those'),
	connections: integer(16, 1, 'connections of the load generator'),
	outstanding: integer(4_096, 1, 'maximum requests in flight'),
	...KEY_SPACE,
	seed: RANDOM_SEED,
};

export type OverviewOptions = Values<typeof COMMON & typeof OVERVIEW>;
export type RateOptions = Values<typeof COMMON & typeof RATES>;

export const HELP = `npm run bench -- latency [options]
${describeOptions(COMMON)}
The overview, of single requests at the leader and at a follower:
${describeOptions(OVERVIEW)}
Fixed rates, which --rates, --scenarios or --quick selects instead:
${describeOptions(RATES)}`;

export function selectsRates(args: readonly string[]): boolean {
	return args.some((arg) => /^--(rates|scenarios|quick)(=|$)/.test(arg));
}

export function parseOverviewOptions(args: readonly string[]): OverviewOptions {
	const options = parseOptions('latency', { ...COMMON, ...OVERVIEW }, args);
	if (options.slowDisk > 0 && (options.systems?.includes('etcd') ?? true)) {
		throw new Error(`--slow-disk ${options.slowDisk} needs --systems without etcd, whose fsyncs cannot be delayed`);
	}
	if (options.slowDisk > 0 && options.diskLatency !== null) {
		throw new Error(`--slow-disk ${options.slowDisk} cannot be combined with --disk-latency`);
	}
	return options;
}

export function parseRateOptions(args: readonly string[]): RateOptions {
	return parseOptions('latency', { ...COMMON, ...RATES }, args.includes('--quick') ? [...QUICK.split(' '), ...args] : args);
}

function checkSystem(name: string): string {
	if (!/^(etcd|(own|single)(@.+)?)$/.test(name)) {
		throw new Error(`--systems must list etcd, own, single or PLACEMENT@CHECKOUT, got ${name}`);
	}
	return name;
}

function parseRates(range: string, flag: string): Readonly<Record<'first' | 'most', number>> {
	const [first = 1, most = first] = range.split('-').map((rate) => atLeast(1)(rate, flag));
	return { first, most };
}
