/** The overview: the latency of single requests at the leader and at a follower, for several RTTs between the members, and the pause at a failover. */
import { resolve } from 'node:path';
import type { Command } from '../../test/support/loads/driver.ts';
import { NO_DELAY } from '../../test/support/network/link-delay.ts';
import { DiskFaults } from '../../test/support/storage/disk-faults.ts';
import { impair, layoutFor } from '../harness/impairments.ts';
import { Progress } from '../harness/progress.ts';
import type { Measurement } from '../harness/results.ts';
import type { OverviewOptions } from './options.ts';
import type { Sample } from './report.ts';
import { KEYS, REQUESTS } from './requests.ts';
import { measureFailovers, Subject } from './subject.ts';

type Options = OverviewOptions & { readonly systems: readonly string[] };
type Run = Measurement & Sample;

const WARM_UP_CLIENTS = 24;

export async function measureOverview(options: Options): Promise<readonly Run[]> {
	const { members, dataRoot, slowDisk, systems } = options;
	const link = { ...NO_DELAY };
	const layout = layoutFor(options);
	const faults = systems.map(() => Array.from({ length: slowDisk > 0 ? members : 0 }, () => new DiskFaults(resolve(dataRoot))));
	const environmentOf = (system: number, member: number) => faults[system]?.[member]?.environment ?? {};
	const scenario = { name: 'overview', members, ...(!layout.hasPackets && { link }) };
	const runs: Run[] = [];
	await Subject.withAll(scenario, { ...options, ...layout, connections: members, environmentOf }, async (subjects) => {
		for (const [i, { session }] of subjects.entries()) {
			const follower = session.cluster.members.indexOf(await session.cluster.follower());
			faults[i]?.[follower]?.begin({ kind: 'delay', calls: ['flush'], argument: slowDisk });
		}
		const setRtt = (rtt: number): Promise<unknown> => {
			link.roundTrip = rtt;
			return Promise.all(subjects.map(({ session }) => impair(session.cluster, { ...options, rtt })));
		};
		runs.push(...(await measure(subjects, options, setRtt)));
	});
	return runs;
}

/** The failovers come last, because a restarted member has lost its optimized code. */
async function measure(subjects: readonly Subject[], options: Options, setRtt: (rtt: number) => Promise<unknown>): Promise<readonly Run[]> {
	const { rtts, requests, kills } = options;
	const progress = new Progress(process.stderr);
	const turns = subjects.length * (1 + options.runs * rtts.length * requests.length + kills);
	let turn = 0;
	const showProgress = (what: string): void => progress.show(turn++ / turns, what);
	const runs: Run[] = [];
	for (const subject of subjects) {
		showProgress(`${subject.name}: warm-up`);
		await subject.warmUp('all', warmUpOf(options));
	}
	const steps = rtts.flatMap((rtt) => requests.map((name) => ({ rtt, name })));
	for (let run = 1; run <= options.runs; run++) {
		for (const { rtt, name } of steps) {
			await setRtt(rtt);
			for (const subject of subjects) {
				showProgress(`${subject.name}: ${name} at ${rtt} ms RTT`);
				for (const at of REQUESTS[name].isSpread ? (['all'] as const) : (['leader', 'follower'] as const)) {
					for (const [title, milliseconds] of Object.entries(await subject.request(REQUESTS[name], at, options))) {
						const step = `${title}, clients at ${at}, ${rtt} ms RTT`;
						runs.push({ step, system: subject.name, run, figures: { time: milliseconds }, rtt, at, title, milliseconds });
					}
				}
			}
		}
	}
	if (kills > 0) {
		const rtt = Math.min(...rtts);
		await setRtt(rtt);
		for (const run of await measureFailovers(subjects, { step: `failover, ${rtt} ms RTT`, kills }, showProgress)) {
			runs.push({ ...run, rtt, at: 'follower', title: 'failover pause', milliseconds: run.figures.longestGap ?? Number.NaN });
		}
	}
	progress.print('');
	return runs;
}

function warmUpOf({ requests, warmup: seconds }: Options): readonly Command[] {
	const hasMix = requests.some((name) => REQUESTS[name].command.mode === 'mix');
	const mix: readonly Command[] = hasMix ? [{ mode: 'fill-mix' }, { ...REQUESTS['full-mix'].command, seconds }] : [];
	return [{ mode: 'fill', ...KEYS }, { mode: 'put-or-get', ...KEYS, clients: WARM_UP_CLIENTS, seconds }, ...mix];
}
