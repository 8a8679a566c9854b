/** One member of quorate and then one of etcd, the newest: each alone on the machine, with room for all versions. */

import { BY_DEFAULT, type Member, startMember, startNewEtcd } from '../../test/support/member.ts';
import { etcdProgram } from '../load/etcd.ts';
import { spread } from '../load/report.ts';

const FLAGS = { 'quota-backend-bytes': String(16 * 2 ** 30) };

export async function withBoth<Measured>(
	measure: (member: Member) => Promise<Measured>,
): Promise<{ readonly ours: Measured; readonly theirs: Measured }> {
	const ours = await withOne(await startMember({ flags: { ...BY_DEFAULT, ...FLAGS } }), measure);
	const theirs = await withOne(await startNewEtcd(await etcdProgram('etcd'), { flags: FLAGS }), measure);
	return { ours, theirs };
}

/** Of so many runs in turns, each on a new member. */
export async function mediansOfBoth(
	runs: number,
	measure: (member: Member) => Promise<number>,
): Promise<{ readonly ours: number; readonly theirs: number }> {
	const all = [];
	for (let run = 1; run <= runs; run++) {
		const both = await withBoth(measure);
		console.log(`run ${run} of ${runs}: ${both.ours.toFixed(2)} to ${both.theirs.toFixed(2)} of etcd`);
		all.push(both);
	}
	return { ours: spread(all.map(({ ours }) => ours)).median, theirs: spread(all.map(({ theirs }) => theirs)).median };
}

async function withOne<Measured>(member: Member, measure: (member: Member) => Promise<Measured>): Promise<Measured> {
	try {
		return await measure(member);
	} finally {
		member.client.close();
		await member.stop();
	}
}
