/** The case `leases`: the highest rate of node lease updates that a new cluster serves within a latency limit. */
import type { Command } from '../suite/driver.ts';
import { describeSample, type Sample } from '../suite/sample.ts';
import { CONNECTIONS, type Session, withSession } from '../suite/session.ts';
import { SYSTEMS } from './member.ts';
import { errorsOf, type Run } from './run.ts';
import { SETTLE_POLLS_MAX } from './store.ts';

const LEASES = 130_000;
const P99_MS_MAX = 100;
const CLOSED_LOOP_CLIENTS = 512;
/** Each rate is this fraction of the previous one. */
const STEP = 0.9;
const STEPS_MAX = 24;
const STEP_SECONDS_MAX = 6;

export async function measureLeases(run: Run): Promise<void> {
	const { dataRoot, corpus } = run.options;
	for (const members of [1, 3]) {
		const nameOf = (system: string): string => `${system} cluster of ${members}, lease updates/s`;
		for (const system of run.compared) {
			await withSession({ system: SYSTEMS[system], members, hasTls: false, connections: CONNECTIONS, dataRoot, seed: 1 }, async (session) => {
				await session.driver.run({ mode: 'corpus', path: corpus });
				await session.driver.run({ mode: 'fill-leases', keys: LEASES });
				const best = await search(session, Math.min(run.options.seconds, STEP_SECONDS_MAX));
				if (best === null) {
					run.record(nameOf(system), 0);
					return;
				}
				run.recordSample(nameOf(system), best, 'throughput');
				run.record(`${system} cluster of ${members}, server CPU per update, us`, best.figures.cpu ?? Number.NaN);
				run.record(`${system} cluster of ${members}, client CPU per update, us`, best.figures.clientCpu ?? Number.NaN);
			});
		}
		for (const system of run.quorates) {
			run.compare({ of: nameOf(system), to: nameOf('etcd') }, { atLeast: 2.5 });
		}
	}
}

/** Lowers the rate until one passes, and returns its sample or null. A bisection would discard all higher rates after a single stall. */
async function search(session: Session, seconds: number): Promise<Sample | null> {
	const measure = async (label: string, pace: Partial<Command>): Promise<Sample> => {
		await session.settle(SETTLE_POLLS_MAX);
		const sample = await session.observe(label, { mode: 'lease-updates', warmup: 1, seconds, ...pace });
		console.log(`${label} on ${session.options.system}\n${describeSample(sample)}`);
		return sample;
	};
	const closed = await measure(`lease-updates@${CLOSED_LOOP_CLIENTS}`, { clients: CLOSED_LOOP_CLIENTS });
	for (let step = 0; step < STEPS_MAX; step++) {
		const rate = Math.ceil((closed.figures.throughput ?? 0) * STEP ** step);
		const sample = await measure(`lease-updates@${rate}/s`, { rate });
		if (errorsOf(sample) === 0 && (sample.figures.writeP99 ?? P99_MS_MAX) < P99_MS_MAX) {
			return sample;
		}
	}
	return null;
}
