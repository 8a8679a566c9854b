/** The case of a distant read replica: its effect on the voters' writes, and its watches and reads during failovers. */

import { NO_DELAY } from '../../test/support/network/link-delay.ts';
import type { Layout } from '../harness/cluster.ts';
import { atLeast, atMost, audit, countOf, merged, writeP50, wrongWatchers } from './evaluate.ts';
import { describeFailovers, type Failover, failOver, KILL } from './failover.ts';
import { type Case, type Context, type Evaluate, hold, type Load, type Trial, withTrial } from './trial.ts';

/** The replica is the member after the voters, so this is also its index. */
const VOTERS = 3;
const RTT_MS = 70;
const WATCHERS = 10;
const WRITES_PER_SECOND = 100;
const WARM_UP_SECONDS = 10;
const KILLS_MAX = 5;

const LAYOUT: Layout = {
	member: (i) => ({ flags: i === VOTERS ? ['--read-replica'] : [] }),
	link: (pair) => ({ ...NO_DELAY, roundTrip: pair.includes(VOTERS) ? RTT_MS : 0 }),
};

export const REPLICA_CASE: Case = { name: 'replica', about: `a read replica ${RTT_MS} ms away`, hasEtcd: false, seconds: 30, measure };

function measure(context: Context): Promise<Evaluate> {
	return withTrial(context, { ...LAYOUT, members: VOTERS + 1, hasJoiner: true }, async (trial) => {
		const replica = trial.cluster.member(VOTERS);
		await trial.post('cluster/member/add', { peerURLs: [replica.options.peerUrl], isLearner: true });
		await replica.start();
		await trial.watch(replica, WATCHERS);
		const reads: Load = { kind: 'get', members: [replica], rate: 30 };
		// The cluster without a replica runs at the same time, so that the noise of the machine affects both alike.
		const { span, without } = await withTrial({ ...context, seed: context.seed + 1_000 }, { ...LAYOUT, members: VOTERS }, async (control) => {
			await Promise.all([trial.send(writesAtVoters(trial), reads), control.send(writesAtVoters(control))]);
			await hold(WARM_UP_SECONDS);
			const measured = await hold(context.seconds, (share) => context.showProgress(0.7 * share));
			return { span: measured, without: writeP50((await control.finish()).operations, measured) };
		});
		const failovers: Failover[] = [];
		const kills = Math.min(context.kills, KILLS_MAX);
		for (let round = 0; round < kills; round++) {
			context.showProgress(0.7 + (0.3 * round) / kills);
			const renewals: Load = { kind: 'renew', members: [replica], rate: 10 };
			failovers.push(await failOver(trial, KILL, (members) => [{ kind: 'put', members, rate: WRITES_PER_SECOND }, reads, renewals]));
		}
		const recording = await trial.finish();
		return () => {
			const { operations, watched, applied } = recording;
			const p50 = writeP50(operations, span);
			const readsAfter = operations.filter(({ sent }) => sent >= (failovers.at(-1)?.lo ?? 0));
			const verdicts = [
				atLeast('watchers', watched.length, WATCHERS),
				atLeast('successful reads at the replica since the last kill', countOf(readsAfter, 'get', 'succeeded'), 1),
				atLeast('mean one-way delay of the replica ms', trial.cluster.held.milliseconds / trial.cluster.held.parts, RTT_MS / 2),
				atMost('watchers with a missing, repeated or reordered event', wrongWatchers(recording), 0),
				atMost("change of the voters' write p50 in %", Math.abs(p50 / without - 1) * 100, 10),
			];
			const figures = { "voters' write p50 ms: without, with the replica": [without, p50], 'events for each watcher': applied.length };
			return merged({ figures, verdicts }, describeFailovers(recording, failovers), audit(recording));
		};
	});
}

function writesAtVoters({ cluster }: Trial): Load {
	return { kind: 'put', members: cluster.members.slice(0, VOTERS), rate: WRITES_PER_SECOND };
}
