/** The scenarios of the latency benchmark. A scenario is a cluster size with an optional variant, such as `3` or `3-slow`. */
import type { Link } from '../../test/support/network/link-delay.ts';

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

export const VARIANTS: Readonly<Record<string, Variant>> = {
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
export const FAULT_TOLERANT = SCENARIOS.filter(({ members, isOneDown }) => members > 1 && isOneDown !== true);
