/** The cases of `bench -- latency`: single requests at the leader and at a follower, a failover, and fixed rates in several scenarios. */
import type { Command } from '../../test/support/loads/driver.ts';
import type { Shape } from '../../test/support/network/packet-network.ts';
import { IMPAIRMENTS, layoutFor, shapeFor } from '../harness/impairments.ts';
import { FULL_LOAD_CLIENTS, KEY_MODES, PAGE_SIZE } from '../harness/loads.ts';
import { atLeast, integer, keysOf, list, number, oneOf, option, type Values } from '../harness/options.ts';
import { KILL } from '../leadership/failover.ts';
import type { Case, Step } from '../runner/case.ts';
import { leaderFails } from '../runner/failover.ts';
import { inOrder, load, onDisk, onLinks, requests, warmKeys } from '../runner/steps.ts';
import type { Charted } from './report.ts';

interface Request {
	readonly command: Command;
	readonly labels: Charted['labels'];
}

interface Scenario {
	readonly members: number;
	/** By default, the clients connect to the leader. */
	readonly isAtFollower?: boolean;
	/** The link between any two members. */
	readonly link?: Shape;
	/** The links of one follower. */
	readonly slowLink?: Shape;
	readonly isOneDown?: boolean;
}

/** The clients of the mix use all members. The other requests are measured at the leader and at a follower. */
const REQUESTS = {
	put: { command: { mode: 'put', clients: 1 }, labels: { writeP50: 'put' } },
	txn: { command: { mode: 'txn', clients: 1, watchers: 1 }, labels: { writeP50: 'txn', eventP50: 'event of the txn' } },
	get: { command: { mode: 'get', clients: 1 }, labels: { getP50: 'linearizable get' } },
	renew: { command: { mode: 'renew', clients: 1 }, labels: { getP50: 'lease renewal' } },
	busy: { command: { mode: 'put-or-get', clients: 8 }, labels: { writeP50: 'put of 8 clients', getP50: 'get of 8 clients' } },
	mix: {
		command: { mode: 'mix', pageSize: PAGE_SIZE },
		labels: { writeP50: 'write of the mix', eventP50: 'event of the mix', getP50: 'get of the mix' },
	},
	'full-mix': { command: { mode: 'mix', pageSize: PAGE_SIZE, clients: FULL_LOAD_CLIENTS }, labels: { writeP50: 'write of the full mix' } },
} as const satisfies Readonly<Record<string, Request>>;

const lossyLink = (roundTrip: number): Shape => ({ roundTrip, jitter: roundTrip / 10, loss: 0.001 });
const VARIANTS: Readonly<Record<string, Omit<Scenario, 'members'>>> = {
	'': {},
	'-follower': { isAtFollower: true },
	'-slow': { slowLink: lossyLink(80) },
	'-down': { isOneDown: true },
	// Within a data center, within a region, across a continent, and between continents.
	...Object.fromEntries([1, 10, 50, 150].map((rtt) => [`-${rtt}ms`, { link: lossyLink(rtt) }])),
};
export const SCENARIOS: ReadonlyMap<string, Scenario> = new Map([
	['1', { members: 1 }],
	...[3, 5].flatMap((members) => Object.entries(VARIANTS).map(([suffix, variant]) => [`${members}${suffix}`, { members, ...variant }] as const)),
]);

const RATES = '250-4000';
const RATE_CONNECTIONS = 16;
const P50 = { put: 'writeP50', get: 'getP50', 'get-serializable': 'getP50', mixed: 'p50' } as const;
const P99 = { put: 'writeP99', get: 'getP99', 'get-serializable': 'getP99', mixed: 'p99' } as const;

export const LATENCY_OPTIONS = {
	members: integer(3, 3, 'cluster size in requests and failover'),
	rtts: list('2,20', atLeast(0), 'milliseconds between the members in requests; failover uses the lowest'),
	requests: list('put,txn,get,renew', oneOf(keysOf(REQUESTS)), keysOf(REQUESTS).join(', ')),
	mixRate: number(300, 1, 'requests per second of mix'),
	rates: option('FIRST-MOST', null, parseRates, `requests per second in the scenarios, doubled until MOST (${RATES})`),
	modes: list('put,get,mixed', oneOf(keysOf(KEY_MODES)), `${keysOf(KEY_MODES).join(', ')}; only the first with a degraded link or member`),
	...IMPAIRMENTS,
};
type Options = Values<typeof LATENCY_OPTIONS> & Pick<Case, 'systems'>;

export function latencyCases(options: Options): Readonly<Record<string, Case>> {
	const rtt = Math.min(...options.rtts);
	const kill = charted({ panel: `Failover in ms, ${rtt} ms RTT between members`, labels: { longestGap: 'pause of writes' } }, leaderFails(KILL));
	const cluster = clusterOf(options, { members: options.members, hasLinks: true });
	return {
		requests: { ...cluster, runs: 1, ...singleRequests(options) },
		failover: { ...cluster, runs: 2, prepare: warmKeys(1), steps: { kill: impaired(options, { roundTrip: rtt }, kill) } },
		...Object.fromEntries([...SCENARIOS].map(([name, scenario]) => [name, fixedRates(name, scenario, options)])),
	};
}

function singleRequests(options: Options): Pick<Case, 'prepare' | 'steps'> {
	const steps: Record<string, Step> = {};
	for (const rtt of options.rtts) {
		const panel = `Median latency in ms, ${rtt} ms RTT between members`;
		for (const [at, place] of [
			['leader', ' at the leader'],
			['follower', ' at a follower'],
			['all', ''],
		] as const) {
			for (const name of options.requests.filter((each) => each.endsWith('mix') === (at === 'all'))) {
				const { command, labels }: Request = REQUESTS[name];
				const placed = Object.fromEntries(Object.entries(labels).map(([figure, label]) => [figure, label + place]));
				const step = requests(at, { ...command, ...(name === 'mix' && { rate: options.mixRate }) }, 1);
				steps[`${rtt}ms-${at}-${name}`] = charted({ panel, labels: placed }, impaired(options, { roundTrip: rtt }, step));
			}
		}
	}
	const hasMix = options.requests.some((name) => name.endsWith('mix'));
	return { prepare: inOrder(warmKeys(6), ...(hasMix ? [load('mix@full', 6, 0)] : [])), steps };
}

function fixedRates(name: string, { members, isAtFollower, link, slowLink, isOneDown }: Scenario, options: Options): Case {
	const at = isAtFollower ? 'follower' : 'leader';
	const steps: Record<string, Step> = {};
	// A degraded link or member shows in writes, so only the first mode runs, which is put by default.
	for (const mode of link || slowLink || isOneDown ? options.modes.slice(0, 1) : options.modes) {
		for (const rate of options.rates ?? parseRates(RATES, '--rates')) {
			const step = requests(at, { mode: KEY_MODES[mode], rate, connections: RATE_CONNECTIONS }, 2);
			const chart = {
				panel: `Scenario ${name}, ${mode}: latency in ms`,
				labels: { [P50[mode]]: `p50 at ${rate}/s`, [P99[mode]]: `p99 at ${rate}/s` },
			};
			steps[`${mode}@${rate}/s`] = charted(chart, impaired(options, link ?? {}, slowLink ? withSlowFollower(slowLink, step) : step));
		}
	}
	// Long enough for V8 to optimize the whole write path, both with many clients and with few.
	const warmUp = [warmKeys(1), requests(at, { mode: 'put', clients: 100 }, 8), requests(at, { mode: 'put', clients: 2 }, 12)];
	const prepare = inOrder(...warmUp, ...(isOneDown ? [killFollower] : []));
	return { ...clusterOf(options, { members, hasLinks: (link ?? slowLink) !== undefined }), runs: 5, prepare, steps };
}

/** Links are delayed by proxies, unless the options ask for real packets. */
function clusterOf(options: Options, { members, hasLinks }: { readonly members: number; readonly hasLinks: boolean }): Omit<Case, 'steps'> {
	const layout = layoutFor(options);
	return { ...layout, members, systems: options.systems, hasProxies: hasLinks && !layout.hasPackets };
}

function impaired(options: Options, link: Shape, step: Step): Step {
	return onLinks({ ...link, ...shapeFor(options) }, onDisk(options.diskLatency ?? 0, step));
}

function withSlowFollower(link: Shape, step: Step): Step {
	return async (session, scale) => {
		await session.cluster.shape(link, await session.cluster.follower());
		return step(session, scale);
	};
}

const killFollower: Step<unknown> = async ({ cluster }) => (await cluster.follower()).kill();

function charted(chart: Charted, step: Step): Step {
	return async (session, scale) => ({ ...(await step(session, scale)), chart });
}

function parseRates(range: string, flag: string): readonly number[] {
	const [first = 1, most = first] = range.split('-').map((rate) => atLeast(1, 1)(rate, flag));
	if (most < first) {
		throw new Error(`${flag} must begin with the lower rate, got ${range}`);
	}
	return Array.from({ length: 1 + Math.floor(Math.log2(most / first)) }, (_, i) => first * 2 ** i);
}
