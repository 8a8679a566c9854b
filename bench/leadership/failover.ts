/** The cases in which the leader is repeatedly killed, paused or cut off, while the clients use the followers. */

import { median } from '../../test/support/median.ts';
import type { Shape } from '../../test/support/network/packet-network.ts';
import type { BenchMember } from '../harness/member.ts';
import { secondsOf } from '../harness/session.ts';
import { atLeast, atMost, audit, countOf, merged, pauses, type Recording, type Report, type Span } from './evaluate.ts';
import { type Case, type Context, type Evaluate, hold, type Load, now, type Trial, withTrial } from './trial.ts';

export interface Fault {
	begin(trial: Trial, leader: BenchMember): unknown;
	end(trial: Trial, leader: BenchMember): Promise<void>;
}

export interface Failover extends Span {
	readonly termsAdded: number;
}

const STEADY_SECONDS = 1;
const AFTER_SECONDS = 0.3;
const ATTEMPTS_MAX = 5;
/** etcd holds a lost proposal for 7 s and then fails it. A request that is still in flight after this time is one of those. */
const ETCD_DRAIN_SECONDS = 0.3;
/** A lost machine stays away for longer than any default election timeout. A leader that returns sooner has only stalled (noise.ts). */
const LOST_SECONDS = 3;

export const KILL: Fault = {
	begin: (_, leader) => leader.kill(),
	end: ({ cluster }, leader) => cluster.restart(leader),
};

/** A paused or cut-off leader returns only after the requests in flight have ended. Otherwise its return could rescue them. */
export const PAUSE: Fault = {
	begin: (_, leader) => leader.pause(),
	end: async (trial, leader) => {
		await Promise.all([trial.drain(), hold(LOST_SECONDS)]);
		leader.resume();
	},
};

/** The cluster needs proxies or a packet network. All its links have the shape `link` afterward. */
export function cutOff(link: Shape): Fault {
	return {
		begin: ({ cluster }, leader) => cluster.shape({ isCut: true }, leader),
		end: async (trial) => {
			await Promise.all([trial.drain(), hold(LOST_SECONDS)]);
			await trial.cluster.shape(link);
		},
	};
}

export const FAILOVER_CASES: readonly Case[] = [
	{ name: 'kill', about: 'the leader is killed', hasEtcd: true, measure: (context) => measure(context, KILL) },
	{ name: 'pause', about: 'the leader is paused', hasEtcd: true, measure: (context) => measure(context, PAUSE) },
	{
		name: 'cut',
		about: 'the leader is cut off from the other members',
		hasEtcd: true,
		measure: (context) => measure(context, cutOff({ roundTrip: context.rtt }), { hasProxies: true }),
	},
];

function measure(context: Context, fault: Fault, layout = { hasProxies: context.rtt > 0 }): Promise<Evaluate> {
	return withTrial(context, { ...layout, members: 3 }, async (trial) => {
		await trial.cluster.shape({ roundTrip: context.rtt });
		await loadFollowers(trial, mixedLoad);
		const warmUpSeconds = await secondsOf(() => trial.untilTuned());
		const firstTimeout = await trial.electionTimeout();
		const failovers: Failover[] = [];
		for (let round = 0; round < context.kills; round++) {
			context.showProgress(round / context.kills);
			failovers.push(await failOver(trial, fault, mixedLoad));
		}
		const tuning = { 'election timeout ms: first, last': [firstTimeout, await trial.electionTimeout()], 'wait for the tuner s': warmUpSeconds };
		const figures = Number.isNaN(firstTimeout) ? {} : tuning;
		const recording = await trial.finish();
		const { operations } = recording;
		const verdicts = [
			atLeast('successful reads', countOf(operations, 'get', 'succeeded'), 1),
			atMost('failed writes', countOf(operations, 'put', 'failed'), 0),
		];
		return () => merged(describeFailovers(recording, failovers), audit(recording), { figures, verdicts });
	});
}

export function mixedLoad(members: readonly BenchMember[]): readonly Load[] {
	return [
		{ kind: 'put', members, rate: 100 },
		{ kind: 'get', members, rate: 30 },
		{ kind: 'renew', members, rate: 10 },
	];
}

/** Injects the fault into the leader while the followers have the load, and ends the fault once there is a new leader. */
export async function failOver(trial: Trial, fault: Fault, loadOf: (followers: readonly BenchMember[]) => readonly Load[]): Promise<Failover> {
	const leader = await loadFollowers(trial, loadOf);
	const { raftTerm } = await leader.client.status();
	const lo = now();
	await fault.begin(trial, leader);
	const successor = await trial.cluster.successor(leader);
	const { hi } = await hold(AFTER_SECONDS);
	const termsAdded = (await successor.client.status()).raftTerm - raftTerm;
	await fault.end(trial, leader);
	return { lo, hi, termsAdded };
}

/** Moves the load to the followers, and returns the leader once it has no requests left that a fault would break. */
export async function loadFollowers(trial: Trial, loadOf: (followers: readonly BenchMember[]) => readonly Load[]): Promise<BenchMember> {
	const { cluster } = trial;
	for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
		const leader = await cluster.leader();
		await trial.send(...loadOf(cluster.members.filter((member) => member !== leader)));
		await Promise.all([trial.drain(leader.options.system === 'etcd' ? ETCD_DRAIN_SECONDS : trial.timeoutSeconds), hold(STEADY_SECONDS)]);
		if ((await cluster.leader()) === leader) {
			return leader;
		}
	}
	throw new Error(`the leader changed ${ATTEMPTS_MAX} times without a fault`);
}

export function describeFailovers({ operations }: Recording, failovers: readonly Failover[]): Report {
	const each = pauses(operations, failovers);
	const terms = failovers.map(({ termsAdded }) => termsAdded);
	return {
		figures: {
			'median pause ms': median(each),
			'longest pause ms': Math.max(...each),
			'pauses ms': each.map(Math.round),
			elections: terms.reduce((sum, added) => sum + added, 0),
		},
		verdicts: [atLeast('faults that replaced the leader', terms.filter((added) => added > 0).length, failovers.length)],
	};
}
