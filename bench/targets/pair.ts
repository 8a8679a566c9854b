/** One member of quorate and then one of etcd, the newest: each alone on the machine, with room for all versions. */
import { BY_DEFAULT, type Member, startMember, startNewEtcd } from '../../test/support/member.ts';
import { etcdProgram } from '../load/etcd.ts';

const FLAGS = { 'quota-backend-bytes': String(16 * 2 ** 30) };

export async function withBoth<Measured>(
	measure: (member: Member) => Promise<Measured>,
): Promise<{ readonly ours: Measured; readonly theirs: Measured }> {
	const ours = await withOne(await startMember({ flags: { ...BY_DEFAULT, ...FLAGS } }), measure);
	const theirs = await withOne(await startNewEtcd(await etcdProgram('etcd'), { flags: FLAGS }), measure);
	return { ours, theirs };
}

async function withOne<Measured>(member: Member, measure: (member: Member) => Promise<Measured>): Promise<Measured> {
	try {
		return await measure(member);
	} finally {
		member.client.close();
		await member.stop();
	}
}
