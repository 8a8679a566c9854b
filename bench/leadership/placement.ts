/** The cases for automatic leadership transfers: latency-based placement across three sites, and a preferred member that keeps restarting. */

import { setTimeout as pause } from 'node:timers/promises';
import { eventually } from '../../test/support/eventually.ts';
import { NO_DELAY } from '../../test/support/network/link-delay.ts';
import type { Layout } from '../harness/cluster.ts';
import type { BenchMember } from '../harness/member.ts';
import { atLeast, atMost, audit, merged, pauses, type Report, type Span, writeP50 } from './evaluate.ts';
import { type Case, type Context, type Evaluate, hold, now, type Trial, withTrial } from './trial.ts';

const SITES = ['a', 'b', 'c'] as const;
type Site = (typeof SITES)[number];

const SITE_OF_MEMBER: readonly Site[] = ['a', 'a', 'b', 'b', 'c'];
const RTTS_MS: Readonly<Record<string, number>> = { ab: 2, ac: 30, bc: 70 };
/** The sites of the writers, in order. The three moves cross each link once. */
const TOUR: readonly Site[] = ['a', 'b', 'c', 'a'];
const WRITES_PER_SECOND = 30;
/** Each p50 is measured over this time. With automatic placement, it is the end of the writers' stay at a site. */
const WINDOW_SECONDS = 5;
const RESTART_EVERY_SECONDS = 20;
const POLL_MS = 200;

export const PLACEMENT_CASES: readonly Case[] = [
	{ name: 'sites', about: 'five members in three sites; the writers move between the sites', hasEtcd: false, seconds: 60, measure: measureTour },
	{ name: 'even-load', about: 'the same sites, with equal load on all members', hasEtcd: false, seconds: 600, measure: measureEvenLoad },
	{ name: 'priority', about: 'the member with the highest priority restarts every 20 s', hasEtcd: false, seconds: 300, measure: measureRestarts },
];

function sitesLayout(placement: 'auto' | 'off'): Layout {
	return {
		members: SITE_OF_MEMBER.length,
		member: () => ({ flags: [`--leader-placement=${placement}`, '--manual-leader-hold=1s'] }),
		link: (pair) => ({
			...NO_DELAY,
			roundTrip:
				RTTS_MS[
					pair
						.map((i) => SITE_OF_MEMBER[i])
						.sort()
						.join('')
				] ?? 0,
		}),
	};
}

function writeAt(trial: Trial, site: Site): Promise<void> {
	return trial.send({ kind: 'put', members: trial.cluster.members.filter((_, i) => SITE_OF_MEMBER[i] === site), rate: WRITES_PER_SECOND });
}

async function leaderSite({ cluster }: Trial): Promise<string> {
	return SITE_OF_MEMBER[cluster.members.indexOf(await cluster.leader())] ?? '';
}

async function moveLeaderTo(trial: Trial, site: Site): Promise<void> {
	if ((await leaderSite(trial)) !== site) {
		await trial.moveLeaderTo(trial.cluster.member(SITE_OF_MEMBER.indexOf(site)));
	}
}

/** Returns, for each site of the writers, the p50 with the leader fixed at each site. */
function measureFixed(context: Context): Promise<ReadonlyMap<Site, readonly number[]>> {
	return withTrial(context, sitesLayout('off'), async (trial) => {
		const spans: (Span & { readonly writers: Site })[] = [];
		await writeAt(trial, 'a');
		// Warm up for as long as the automatic cluster does before its first move, because a cold member is slower.
		await hold(context.seconds, (share) => context.showProgress(share / 6));
		for (const [i, site] of SITES.entries()) {
			await moveLeaderTo(trial, site);
			for (const writers of SITES) {
				context.showProgress((1 + i / SITES.length) / 6);
				await writeAt(trial, writers);
				spans.push({ ...(await hold(WINDOW_SECONDS)), writers });
			}
			if ((await leaderSite(trial)) !== site) {
				throw new Error(`the fixed leader did not stay at site ${site}`);
			}
		}
		const { operations } = await trial.finish();
		return new Map(SITES.map((site) => [site, spans.filter(({ writers }) => writers === site).map((span) => writeP50(operations, span))]));
	});
}

async function measureTour(context: Context): Promise<Evaluate> {
	const fixed = await measureFixed(context);
	return withTrial(context, sitesLayout('auto'), async (trial) => {
		const stays: (Span & { readonly site: Site; readonly leaders: readonly string[] })[] = [];
		for (const [i, site] of TOUR.entries()) {
			// Each move starts with the leader at the writers' previous site. A leader that stayed at a would be nearly the best for every site.
			await moveLeaderTo(trial, TOUR[i - 1] ?? site);
			await writeAt(trial, site);
			let last = await leaderSite(trial);
			const leaders = [last];
			const span = await hold(context.seconds, async (share) => {
				context.showProgress((2 + i + share) / 6);
				const current = await leaderSite(trial);
				if (current !== last) {
					last = current;
					leaders.push(`${current} after ${Math.round(share * context.seconds)} s`);
				}
			});
			stays.push({ ...span, site, leaders });
		}
		const recording = await trial.finish();
		const transfers = trial.transfers();
		const describeMove = ({ lo, hi, site, leaders }: (typeof stays)[number], i: number): Report => {
			const move = `writers ${TOUR[i]} to ${site}`;
			const p50s = fixed.get(site) ?? [];
			const last = writeP50(recording.operations, { lo: hi - WINDOW_SECONDS * 1_000, hi });
			const figures = {
				[`${move}: p50 ms with a fixed leader at ${SITES.join(', ')}`]: p50s,
				[`${move}: p50 ms at first, at last`]: [writeP50(recording.operations, { lo, hi: lo + WINDOW_SECONDS * 1_000 }), last],
				[`${move}: the leader's site`]: leaders,
			};
			return { figures, verdicts: [atMost(`${move}: p50 ms by ${context.seconds} s (best fixed leader + 10 %)`, last, 1.1 * Math.min(...p50s))] };
		};
		// The links make this ratio 70 / 30. It is near 1 if they have no delay, or if the machine is overloaded.
		const atC = fixed.get('c') ?? [];
		const verdicts = [atLeast('writers at c: p50 of the worst fixed leader divided by that of the best', Math.max(...atC) / Math.min(...atC), 2)];
		return () => merged(...stays.slice(1).map(describeMove), { figures: { transfers }, verdicts }, audit(recording));
	});
}

function measureEvenLoad(context: Context): Promise<Evaluate> {
	return withTrial(context, sitesLayout('auto'), async (trial) => {
		const { members, held } = trial.cluster;
		const firstTerm = await trial.term();
		const firstSite = await leaderSite(trial);
		await trial.send({ kind: 'put', members, rate: 20 });
		const span = await hold(context.seconds, context.showProgress);
		const verdicts = [atLeast('delayed chunks', held.parts, 1), atMost('moves (new terms)', (await trial.term()) - firstTerm, 1)];
		const figures = { "the leader's site at first, at last": [firstSite, await leaderSite(trial)], transfers: trial.transfers() };
		const recording = await trial.finish();
		return () => merged({ figures: { ...figures, 'write p50 ms': writeP50(recording.operations, span) }, verdicts }, audit(recording));
	});
}

function measureRestarts(context: Context): Promise<Evaluate> {
	return withTrial(context, { members: 3, member: (i) => ({ flags: i === 0 ? ['--leader-priority', '100'] : [] }) }, async (trial) => {
		const preferred = trial.cluster.member(0);
		await trial.send({ kind: 'put', members: trial.cluster.members.slice(1), rate: 20 });
		await eventually(async () => (await trial.cluster.leader()) === preferred, {
			what: 'the preferred member to lead',
			withinMs: 120_000,
			everyMs: POLL_MS,
		});
		const rounds = Math.ceil(context.seconds / RESTART_EVERY_SECONDS);
		const terms = new Set<number>();
		const pids = new Set<number>();
		const lo = now();
		for (let round = 0; round < rounds; round++) {
			context.showProgress(round / rounds);
			await (round % 2 === 0 ? preferred.kill() : preferred.stop());
			await preferred.start();
			pids.add(preferred.pids[0] ?? 0);
			await collectTermsLed(preferred, lo + (round + 1) * RESTART_EVERY_SECONDS * 1_000, terms);
		}
		const span = { lo, hi: now() };
		const recording = await trial.finish();
		const transfers = trial.transfers();
		const verdicts = [atLeast('restarts', pids.size, rounds), atMost('times that the preferred member became leader again', terms.size, 1)];
		return () =>
			merged({ figures: { transfers, 'longest pause ms': Math.max(...pauses(recording.operations, [span])) }, verdicts }, audit(recording));
	});
}

/** Polls the member instead of reading the logs, so that the count does not depend on what the members report about their transfers. */
async function collectTermsLed({ client }: BenchMember, until: number, terms: Set<number>): Promise<void> {
	while (now() < until) {
		await pause(POLL_MS);
		const { leader, memberId, raftTerm } = await eventually(() => client.status(), { what: 'the status of the preferred member' });
		if (leader === memberId) {
			terms.add(raftTerm);
		}
	}
}
