/** The case `leases`: the highest rate of node lease updates that a new cluster serves within a latency limit. */

import type { Command } from '../../test/support/loads/driver.ts';
import { spread } from '../harness/results.ts';
import { describeSample, type Sample } from '../harness/sample.ts';
import { CONNECTIONS, openSession, type Session } from '../harness/session.ts';
import { SYSTEMS } from './member.ts';
import { RateSearch } from './rate-search.ts';
import { errorsOf, type Run } from './run.ts';
import { SETTLE_POLLS_MAX } from './store.ts';

const LEASES = 130_000;
const P99_MS_MAX = 100;
const CLOSED_LOOP_CLIENTS = 512;
/** The search starts at this fraction of the closed loop's throughput. */
const FIRST_FRACTION = 0.6;
const PEAKS_MIN = 5;
const STEPS_MAX = 60;
const STEP_SECONDS_MAX = 6;

interface Cluster {
	readonly name: string;
	readonly session: Session;
	readonly search: RateSearch<Sample>;
}

export async function measureLeases(run: Run): Promise<void> {
	const { dataRoot } = run.options;
	for (const members of [1, 3]) {
		const nameOf = (system: string): string => `${system} cluster of ${members}`;
		const sessions: Session[] = [];
		try {
			const clusters: Cluster[] = [];
			for (const system of run.compared) {
				const session = await openSession({ system: SYSTEMS[system], members, hasTls: false, connections: CONNECTIONS, dataRoot, seed: 1 });
				sessions.push(session);
				clusters.push(await prepare(run, nameOf(system), session));
			}
			await searchInTurns(run, clusters);
			for (const cluster of clusters) {
				recordPeaks(run, cluster);
			}
		} finally {
			await Promise.all(sessions.map((session) => session.close()));
		}
		for (const system of run.quorates) {
			run.compare({ of: `${nameOf(system)}, lease updates/s`, to: `${nameOf('etcd')}, lease updates/s` });
		}
	}
}

/** Creates the leases and runs the closed loop twice. The first run is a warm-up. */
async function prepare(run: Run, name: string, session: Session): Promise<Cluster> {
	await session.driver.run({ mode: 'corpus', path: run.options.corpus });
	await session.driver.run({ mode: 'fill-leases', keys: LEASES });
	await measure(run, session, { clients: CLOSED_LOOP_CLIENTS });
	const closed = await measure(run, session, { clients: CLOSED_LOOP_CLIENTS });
	run.recordSample(`${name}, lease updates/s with ${CLOSED_LOOP_CLIENTS} clients`, closed, 'throughput');
	return { name, session, search: new RateSearch(FIRST_FRACTION * (closed.figures.throughput ?? 0)) };
}

/** All clusters take the same number of steps, in turns, so that a change of the machine's speed affects them alike. */
async function searchInTurns(run: Run, clusters: readonly Cluster[]): Promise<void> {
	for (let step = 0; clusters.some(({ search }) => search.peaks.length < PEAKS_MIN); step++) {
		if (step === STEPS_MAX) {
			throw new Error(`no highest rate with a write p99 below ${P99_MS_MAX} ms was found in ${STEPS_MAX} steps`);
		}
		for (const { session, search } of clusters) {
			const sample = await measure(run, session, { rate: search.rate });
			if (errorsOf(sample) === 0 && (sample.figures.writeP99 ?? P99_MS_MAX) < P99_MS_MAX) {
				search.passed(sample);
			} else {
				search.failed();
			}
		}
	}
}

function recordPeaks(run: Run, { name, search: { peaks } }: Cluster): void {
	const median = (figure: keyof Sample['figures']): number => spread(peaks.map(({ figures }) => figures[figure] ?? Number.NaN)).median;
	for (const peak of peaks) {
		run.recordSample(`${name}, peak of the search`, peak, 'throughput');
	}
	run.record(`${name}, lease updates/s`, median('throughput'));
	run.record(`${name}, server CPU per update, us`, median('cpu'));
	run.record(`${name}, client CPU per update, us`, median('clientCpu'));
}

async function measure(run: Run, session: Session, pace: Pick<Command, 'clients' | 'rate'>): Promise<Sample> {
	const label = `lease-updates@${pace.clients ?? `${pace.rate}/s`}`;
	const seconds = Math.min(run.options.seconds, STEP_SECONDS_MAX);
	const sample = await session.observe(label, { mode: 'lease-updates', warmup: 1, seconds, ...pace });
	console.log(`${label} on ${session.options.system}\n${describeSample(sample)}`);
	await session.settle(SETTLE_POLLS_MAX);
	return sample;
}
