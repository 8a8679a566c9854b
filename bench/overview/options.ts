/** Command-line options of the overview, which is `npm run bench -- leader-latency` without arguments. */
import { parseArgs } from 'node:util';
import { numberAtLeast } from '../load/options.ts';
import { REQUESTS, type RequestName } from './requests.ts';

export interface OverviewOptions {
	/** `etcd` or PLACEMENT[@CHECKOUT]. Null selects both placements, and etcd if it is available. */
	readonly systems: readonly string[] | null;
	readonly members: number;
	readonly rtts: readonly number[];
	readonly requests: readonly RequestName[];
	readonly runs: number;
	readonly seconds: number;
	readonly warmupSeconds: number;
	readonly mixRate: number;
	readonly kills: number;
	readonly slowDiskMilliseconds: number;
	readonly isBuilt: boolean;
	readonly dataRoot: string;
}

export const OVERVIEW_HELP = `npm run bench -- leader-latency [--overview OPTIONS]
  --systems LIST     etcd, own, single or PLACEMENT@CHECKOUT; ratios are relative to the first (etcd if available, own, single)
  --members N        (3)
  --rtts LIST        between members, in milliseconds (2,20)
  --requests LIST    ${Object.keys(REQUESTS).join(', ')} (put,txn,get,renew)
  --runs N           alternating runs (1), each of --seconds S per request (1), after one --warmup S (6)
  --mix-rate N       requests per second of mix (300)
  --kills N          failovers (2)
  --slow-disk MS     delay every fsync of one follower; quorate only (0)
  --data-root DIR    parent of the data directories, which selects the disk to measure (.prove/bench)
  --no-build         use the existing dist/`;

const text = (fallback: string) => ({ type: 'string', default: fallback }) as const;
const OPTIONS = {
	overview: { type: 'boolean' },
	systems: { type: 'string' },
	members: text('3'),
	rtts: text('2,20'),
	requests: text('put,txn,get,renew'),
	runs: text('1'),
	seconds: text('1'),
	warmup: text('6'),
	'mix-rate': text('300'),
	kills: text('2'),
	'slow-disk': text('0'),
	'data-root': text('.prove/bench'),
	'no-build': { type: 'boolean', default: false },
	help: { type: 'boolean', default: false },
} as const;

/** Throws an Error with a message for the user if an option is invalid. */
export function parseOverviewOptions(args: readonly string[]): OverviewOptions | 'help' {
	const { values } = parseArgs({ args: [...args], options: OPTIONS });
	if (values.help) {
		return 'help';
	}
	const systems = values.systems?.split(',').map(checkSystem) ?? null;
	const slowDiskMilliseconds = numberAtLeast('--slow-disk', values['slow-disk'], 0);
	if (slowDiskMilliseconds > 0 && (systems?.includes('etcd') ?? true)) {
		throw new Error(`--slow-disk ${slowDiskMilliseconds} needs --systems without etcd, whose fsyncs cannot be delayed`);
	}
	return {
		systems,
		members: numberAtLeast('--members', values.members, 3),
		rtts: values.rtts.split(',').map((rtt) => numberAtLeast('--rtts', rtt, 0)),
		requests: values.requests.split(',').map(checkRequest),
		runs: numberAtLeast('--runs', values.runs, 1),
		seconds: numberAtLeast('--seconds', values.seconds, 0.1),
		warmupSeconds: numberAtLeast('--warmup', values.warmup, 0.1),
		mixRate: numberAtLeast('--mix-rate', values['mix-rate'], 1),
		kills: numberAtLeast('--kills', values.kills, 0),
		slowDiskMilliseconds,
		isBuilt: values['no-build'],
		dataRoot: values['data-root'],
	};
}

function checkSystem(name: string): string {
	if (!/^(etcd|(own|single)(@.+)?)$/.test(name)) {
		throw new Error(`--systems must list etcd, own, single or PLACEMENT@CHECKOUT, got ${name}`);
	}
	return name;
}

function checkRequest(name: string): RequestName {
	if (!Object.hasOwn(REQUESTS, name)) {
		throw new Error(`--requests must list some of ${Object.keys(REQUESTS).join(', ')}, got ${name}`);
	}
	return name as RequestName;
}
