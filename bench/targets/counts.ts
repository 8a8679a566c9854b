/** Whether counts and pages take as long among many keys as among few: the jobs on two members of quorate, in turns. */
import { BY_DEFAULT, startMember } from '../../test/support/member.ts';
import { JOBS } from '../jobs/jobs.ts';
import { leave, measure, type Place, stocked } from '../jobs/places.ts';
import type { Finding } from './finding.ts';

const FEW_KEYS = 10_000;
const NAMES: readonly string[] = ['count', 'count-old', 'pages', 'pages-old'];
/** They take milliseconds, and differ by more than the bound from one time to the next. */
const TIMES_A_RUN = 20;
/** Else the member that was filled by a hundred times as many requests is the one that V8 has compiled more of. */
const WARM_TIMES = 5_000;

export async function judgeCounts({ runs, keys }: Record<'runs' | 'keys', number>): Promise<readonly Finding[]> {
	const places: Place[] = [];
	try {
		for (const count of [keys, FEW_KEYS]) {
			places.push(await stocked(await startMember({ flags: BY_DEFAULT }), count));
		}
		const jobs = JOBS.filter(({ name }) => NAMES.includes(name));
		for (const job of jobs.slice(0, 1)) {
			await measure(job, places, WARM_TIMES);
		}
		const findings: Finding[] = [];
		for (const job of jobs) {
			const [many = Number.NaN, few = Number.NaN] = (await measure(job, places, TIMES_A_RUN * runs)).map(({ milliseconds }) => milliseconds);
			console.log(`${job.name}: ${many.toFixed(2)} ms among ${keys} keys, ${few.toFixed(2)} ms among ${FEW_KEYS}`);
			const what = `${job.name} among ${keys} keys and among ${FEW_KEYS}, the longer time in multiples of the shorter`;
			findings.push({ what, ours: Math.max(many, few) / Math.min(many, few), theirs: null, unit: '', bound: { most: 1.2 } });
		}
		return findings;
	} finally {
		await leave(places);
	}
}
