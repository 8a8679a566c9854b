/** A client fills the quota, and the operator compacts until the alarm clears. */
import { randomBytes } from 'node:crypto';
import { page } from '../site/manual.ts';

const PUTS_MAX = 1_000;

async function fill(client): Promise<false> {
	for (let put = 0; put < PUTS_MAX; put++) {
		await client.put('/app/large', randomBytes(200_000).toString('base64'));
	}
	return false;
}

export const procedure = {
	needs: { hasTightQuota: true },
	commands: 1,
	restarts: 0,
	async run({ site, operator, dice, clients }) {
		const server = dice.pick(site.members);
		site.report.comment('a client overwrites /app/large until it gets NOSPACE');
		await operator.until('NOSPACE', () => fill(server.client).catch((error) => /database space exceeded/.test(error.message)));
		const remedy = server.adapt(page('recovery.md').block('etcdctl compaction'));
		await operator.perform(remedy, { on: server, alreadyDone: /has been compacted/ });
		await operator.until('the alarm to clear', () => clients.ledger.write(server.client));
	},
};
