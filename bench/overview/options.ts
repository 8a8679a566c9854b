/** Command-line options of the overview, which is `npm run bench -- latency`. */
import { IMPAIRMENTS } from '../harness/impairments.ts';
import { atLeast, integer, keysOf, list, number, oneOf, parseOptions, SET_UP, timing, toggle, type Values } from '../harness/options.ts';
import { REQUESTS } from './requests.ts';

const OPTIONS = {
	overview: toggle('selects this benchmark under the name leader-latency'),
	systems: list(null, checkSystem, 'etcd, own, single or PLACEMENT@CHECKOUT; ratios are relative to the first (etcd if available, own, single)'),
	members: integer(3, 3, 'cluster size'),
	rtts: list('2,20', atLeast(0), 'between members, in milliseconds'),
	requests: list('put,txn,get,renew', oneOf(keysOf(REQUESTS)), keysOf(REQUESTS).join(', ')),
	...timing({ runs: 1, seconds: 1, warmup: 6 }),
	mixRate: number(300, 1, 'requests per second of mix'),
	kills: integer(2, 0, 'failovers'),
	slowDisk: number(0, 0, 'delay every fsync of one follower by this many milliseconds; quorate only'),
	...IMPAIRMENTS,
	...SET_UP,
};
export type OverviewOptions = Values<typeof OPTIONS>;

export function parseOverviewOptions(args: readonly string[]): OverviewOptions {
	const options = parseOptions('latency [options]', OPTIONS, args);
	if (options.slowDisk > 0 && (options.systems?.includes('etcd') ?? true)) {
		throw new Error(`--slow-disk ${options.slowDisk} needs --systems without etcd, whose fsyncs cannot be delayed`);
	}
	if (options.slowDisk > 0 && options.diskLatency !== null) {
		throw new Error(`--slow-disk ${options.slowDisk} cannot be combined with --disk-latency`);
	}
	return options;
}

function checkSystem(name: string): string {
	if (!/^(etcd|(own|single)(@.+)?)$/.test(name)) {
		throw new Error(`--systems must list etcd, own, single or PLACEMENT@CHECKOUT, got ${name}`);
	}
	return name;
}
