/** The scenarios and options of the constant-rate benchmark. A scenario is a cluster size with an optional variant, such as `3` or `3-slow`. */
import type { Link } from '../../test/support/network/link-delay.ts';
import { KEY_MODES, KEY_SPACE } from '../harness/loads.ts';
import {
	AGAINST,
	atLeast,
	integer,
	keysOf,
	list,
	number,
	oneOf,
	option,
	QUORATE_FLAGS,
	RANDOM_SEED,
	SET_UP,
	text,
	timing,
	toggle,
	type Values,
} from '../harness/options.ts';

interface Variant {
	/** By default, the clients connect to the leader. */
	readonly isAtFollower?: boolean;
	/** The link between any two members. */
	readonly link?: Link;
	/** The links of one follower. */
	readonly slowLink?: Link;
	readonly isOneDown?: boolean;
}

export interface Scenario extends Variant {
	readonly name: string;
	readonly members: number;
}

const linkOf = (roundTrip: number): Link => ({ roundTrip, jitter: roundTrip / 10, loss: 0.001 });

const VARIANTS: Readonly<Record<string, Variant>> = {
	'': {},
	'-follower': { isAtFollower: true },
	'-slow': { slowLink: linkOf(80) },
	'-down': { isOneDown: true },
	// Within a data center, within a region, across a continent, and between continents.
	...Object.fromEntries([1, 10, 50, 150].map((rtt) => [`-${rtt}ms`, { link: linkOf(rtt) }])),
};

export const SCENARIOS: readonly Scenario[] = [
	{ name: '1', members: 1 },
	...[3, 5].flatMap((members) => Object.entries(VARIANTS).map(([suffix, variant]) => ({ name: `${members}${suffix}`, members, ...variant }))),
];

/** A quorum must remain after the leader is killed. */
const FAULT_TOLERANT = SCENARIOS.filter(({ members, isOneDown }) => members > 1 && isOneDown !== true);
export const QUICK = '--runs=1 --seconds=1 --warmup=0.3 --drain=1 --kills=2 --rates=500-4000 --knees=25';

export const OPTIONS = {
	against: AGAINST,
	members: list('1,3', oneOf([1, 3, 5]), 'cluster sizes: 1, 3 or 5'),
	scenarios: list(null, oneOf(SCENARIOS.map(({ name }) => name)), `N${keysOf(VARIANTS).join(', N')} (all of those sizes)`),
	modes: list('put,get,mixed', oneOf(keysOf(KEY_MODES)), `${keysOf(KEY_MODES).join(', ')}; only the first with a degraded link or member`),
	rates: option('FIRST-MOST', '250-64000', parseRates, 'requests per second, doubled until MOST or until all systems saturate'),
	...timing({ runs: 5, seconds: 2, warmup: 0.5 }),
	drain: number(3, 0, 'seconds to wait for outstanding responses after a run'),
	knees: list('10,25,50', atLeast(0.1), 'p99 limits in milliseconds for which to find the highest rate, or none'),
	failOver: list(null, oneOf(FAULT_TOLERANT.map(({ name }) => name)), 'scenarios in which the leader is killed, or none (3,3-1ms)'),
	kills: integer(50, 1, 'kills in each of those'),
	connections: integer(16, 1, 'connections of the load generator'),
	outstanding: integer(4_096, 1, 'maximum requests in flight'),
	...KEY_SPACE,
	seed: RANDOM_SEED,
	flags: QUORATE_FLAGS,
	out: text('NAME', null, 'bench/results/NAME.json and .html'),
	quick: toggle(`a smoke test: ${QUICK}`),
	...SET_UP,
};
export type Options = Values<typeof OPTIONS>;

function parseRates(range: string, flag: string): Readonly<Record<'first' | 'most', number>> {
	const [first = 1, most = first] = range.split('-').map((rate) => atLeast(1)(rate, flag));
	return { first, most };
}
