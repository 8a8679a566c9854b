/** Members that hold the keys for the jobs, and one job on each of them, run by run in turns. */
import { fillManyKeys, manyKey } from '../../test/support/many-keys.ts';
import type { Member } from '../../test/support/member.ts';
import { usageOf } from '../load/processes.ts';
import { spread } from '../load/report.ts';
import { Caller } from './caller.ts';
import { type Job, type Stock, VALUE_BYTES } from './jobs.ts';

export interface Place {
	readonly member: Member;
	readonly caller: Caller;
	readonly stock: Stock;
}

export interface Taken {
	/** Of each run. */
	readonly times: readonly number[];
	/** Their median. */
	readonly milliseconds: number;
	/** The mean, of the member: it says what a job costs even where something else runs on the machine. */
	readonly cpuMilliseconds: number;
}

export async function stocked(member: Member, keys: number): Promise<Place> {
	await fillManyKeys(member.clientUrl, { keys, versions: 1, valueBytes: VALUE_BYTES });
	const { revision } = await member.client.range(manyKey(0));
	await fillManyKeys(member.clientUrl, { keys: 100 * Math.ceil(keys / 1_000), versions: 1, valueBytes: VALUE_BYTES });
	return { member, caller: new Caller(member.clientUrl), stock: { keys, revision } };
}

export async function leave(places: readonly Place[]): Promise<void> {
	for (const { member, caller } of places) {
		caller.close();
		member.client.close();
		await member.stop();
	}
}

/** At each place, after one run that does not count. */
export async function measure(job: Job, places: readonly Place[], runs: number): Promise<readonly Taken[]> {
	const all = places.map((place) => ({ ...place, times: [] as number[], cpu: 0 }));
	for (let run = 0; run <= runs; run++) {
		for (const each of all) {
			const { member, caller, stock } = each;
			// No run may be answered from what a server remembers of the same request at the same revision.
			await member.client.put(manyKey(0), String(run));
			await job.prepare?.(caller, stock);
			const cpuBefore = cpuOf(member);
			const began = performance.now();
			const said = await job.work(caller, stock);
			if (run > 0) {
				each.times.push(typeof said === 'number' ? said : performance.now() - began);
				each.cpu += cpuOf(member) - cpuBefore;
			}
		}
	}
	return all.map(({ times, cpu }) => ({ times, milliseconds: spread(times).median, cpuMilliseconds: cpu / runs }));
}

function cpuOf(member: Member): number {
	return 1_000 * usageOf([member.pid]).cpuSeconds;
}
