/**
 * The cases in which no member fails, but the network, the CPU or the disk is short of what a cluster would like. An election timeout that is too
 * short shows here, as elections and as failures at the clients.
 */
import { execFileSync } from 'node:child_process';
import { must } from '../../src/base/assert.ts';
import { type Command, Driver, type DriverResult } from '../../test/support/loads/driver.ts';
import { median } from '../../test/support/median.ts';
import type { Shape } from '../../test/support/network/packet-network.ts';
import { limitProcess } from '../../test/support/processes/cpu-limits.ts';
import { SLOW } from '../disk/mix.ts';
import type { BenchCluster, Layout } from '../harness/cluster.ts';
import { PAGE_SIZE } from '../harness/loads.ts';
import { sum } from '../harness/sample.ts';
import { CONNECTIONS } from '../harness/session.ts';
import { atLeast, atMost, audit, merged, pauses, type Recording, type Report, type Span, wrongWatchers } from './evaluate.ts';
import { type Case, type Context, type Evaluate, hold, type Trial, withTrial } from './trial.ts';

interface Noise {
	readonly about: string;
	readonly layout?: Layout;
	/** The Kubernetes mix that runs beside the recorded load. */
	readonly mix?: Pick<Command, 'rate' | 'pageSize'>;
	begin?(cluster: BenchCluster): unknown;
	everyMinute?(cluster: BenchCluster, minute: number): Promise<void>;
}

interface Observed {
	readonly span: Span;
	readonly elections: number;
	readonly timeouts: readonly number[];
	readonly mix: DriverResult | null;
}

/** etcd's usual alert fires at four leader changes in 15 minutes. */
const ELECTIONS_MAX = 3;
/** In rising order at first, so that each stall is longer than any that the cluster has seen. */
const STALL_SECONDS = [0.2, 0.3, 0.4, 0.5, 0.6, 0.7, 0.8, 0.8, 0.4, 0.8];
const SAMPLE_EVERY_SECONDS = 10;
export const LOSSY: Shape = { roundTrip: 2, loss: 0.05 };

const NOISES: Readonly<Record<string, Noise>> = {
	loss: { about: 'links with 2 ms RTT lose 5 % of their packets (needs root)', layout: { hasPackets: true }, begin: losePackets },
	'loss-slow-rto': {
		about: 'the same, with a retransmission timeout of 200 ms',
		layout: { hasPackets: true },
		begin: (cluster) => {
			slowDownRetransmissions(cluster);
			return losePackets(cluster);
		},
	},
	'low-cpu': {
		about: 'each member has 250 millicores, and serves the mix with lists (needs root)',
		mix: { rate: 50, pageSize: PAGE_SIZE },
		begin: ({ pids }) => pids.map((pid) => limitProcess(pid, 0.25)),
	},
	'low-iops': {
		about: 'each disk allows 500 IOPS, and serves the mix (needs root)',
		layout: { volume: {} },
		mix: { rate: 100, pageSize: 0 },
		begin: ({ volumes }) => volumes.map((volume) => volume.throttle('write', SLOW)),
	},
	lists: { about: 'the mix with lists at 500 requests per second', mix: { rate: 500, pageSize: PAGE_SIZE } },
	stalls: { about: 'the leader is paused for 0.2 to 0.8 s every minute', everyMinute: stallLeader },
};

export const NOISE_CASES: readonly Case[] = Object.entries(NOISES).map(([name, noise]) => ({
	name,
	about: noise.about,
	hasEtcd: false,
	seconds: 600,
	measure: (context) => measure(context, noise),
}));

function losePackets({ network }: BenchCluster): Promise<void> {
	return must(network, 'a packet network').shape(LOSSY);
}

/** Restores Linux's default, which members cannot lower on a kernel before 6.15. */
export function slowDownRetransmissions({ network }: BenchCluster): void {
	for (const { address, enter } of must(network, 'a packet network').hosts) {
		const [command, namespace] = enter;
		execFileSync(command, [namespace, 'ip', 'route', 'replace', address.replace(/\d+$/, '0/24'), 'dev', 'peers', 'rto_min', '200ms']);
	}
}

async function stallLeader(cluster: BenchCluster, minute: number): Promise<void> {
	const leader = await cluster.leader();
	leader.pause();
	await hold(STALL_SECONDS[minute % STALL_SECONDS.length] ?? 0);
	leader.resume();
}

/** The noise begins once the cluster has settled on the timeout for a quiet machine, which is the hardest start. */
function measure(context: Context, noise: Noise): Promise<Evaluate> {
	return withTrial(context, { ...noise.layout, members: 3 }, async (trial) => {
		const { members, endpoints } = trial.cluster;
		const mixer = new Driver(context.seed, null);
		try {
			if (noise.mix !== undefined) {
				await mixer.run({ mode: 'connect', endpoints, connections: CONNECTIONS });
				await mixer.run({ mode: 'fill-mix' });
			}
			for (const member of members) {
				await trial.watch(member, 1);
				await trial.holdLease(member);
			}
			const rates = [['put', 40] as const, ['get', 15] as const, ['renew', 5] as const];
			await trial.send(...rates.map(([kind, rate]) => ({ kind, rate, members, requiresLeader: true })));
			await trial.untilTuned();
			const observed = await observe(trial, { context, noise, mixer });
			const recording = await trial.finish();
			return () => evaluate(recording, observed);
		} finally {
			mixer.close();
		}
	});
}

async function observe(trial: Trial, { context, noise, mixer }: { context: Context; noise: Noise; mixer: Driver }): Promise<Observed> {
	const firstTerm = await trial.term();
	await noise.begin?.(trial.cluster);
	const timeouts: number[] = [];
	let second = 0;
	const everySecond = async (share: number): Promise<void> => {
		context.showProgress(share);
		if (second % SAMPLE_EVERY_SECONDS === 0) {
			timeouts.push(await trial.electionTimeout());
		}
		if (second % 60 === 1) {
			await noise.everyMinute?.(trial.cluster, Math.floor(second / 60));
		}
		second++;
	};
	const mixing = noise.mix === undefined ? null : mixer.run({ mode: 'mix', ...noise.mix, seconds: context.seconds });
	const [span, mix] = await Promise.all([hold(context.seconds, everySecond), mixing]);
	return { span, mix, timeouts, elections: (await trial.term()) - firstTerm };
}

function evaluate(recorded: Recording, { span, elections, timeouts, mix }: Observed): Report {
	// The mix compacts the store, so only the watchers have the whole history.
	const applied = [recorded.applied, ...recorded.watched].reduce((longest, each) => (each.length > longest.length ? each : longest));
	const recording = { ...recorded, applied };
	const { operations, lostLeases } = recording;
	const mixErrors = Object.entries(mix?.errors ?? {});
	const figures = {
		'election timeout ms: first, median, longest': [timeouts[0] ?? Number.NaN, median(timeouts), Math.max(...timeouts)],
		'longest pause ms': Math.max(...pauses(operations, [span])),
		...(mix !== null && {
			'mix: requests, lists': [mix.requests, mix.lists.length],
			'mix errors': mixErrors.map(([text, count]) => `${count} x ${text}`),
		}),
	};
	const failed = operations.filter(({ error }) => error !== '').length + sum(mixErrors.map(([, count]) => count));
	const verdicts = [
		...(mix === null ? [] : [atLeast('requests of the mix', mix.requests, 1)]),
		atMost('elections', elections, ELECTIONS_MAX),
		atMost('failed requests', failed, 0),
		atMost('watchers that ended or missed an event', wrongWatchers(recording), 0),
		atMost('lost leases', lostLeases, 0),
	];
	return merged({ figures, verdicts }, audit(recording));
}
