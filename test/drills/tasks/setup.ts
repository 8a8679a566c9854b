/** Starts the drawn cluster by the manual, and gives it data with a history. */
import { randomBytes } from 'node:crypto';
import { LAST_RELEASE } from '../../support/members/releases.ts';
import { BULK_PREFIX } from '../clients/bulk-data.ts';
import type { Drill } from '../drill.ts';
import { commandsOf, page } from '../site/manual.ts';
import { installCertificates } from './certificates.ts';

const VALUE_BYTES = 900;
const PUTS_PER_TRANSACTION = 100;

export async function setUp(drill: Drill): Promise<void> {
	const { site, operator } = drill;
	const { members, isSecure, startsAsEtcd, startsMixed } = site.shape;
	site.members = Array.from({ length: members }, () => site.newServer());
	if (isSecure) {
		await operator.run('quorate pki init; quorate pki issue client root app stranger');
	}
	for (const [position, server] of site.members.entries()) {
		await installCertificates(drill, server);
		server.clusterFlags = site.clusterFlag;
		if (startsAsEtcd) {
			Object.assign(server, { program: 'etcd', dataDir: '/var/lib/etcd', walDir: null });
		} else if (startsMixed && position % 2 === 0) {
			server.release = LAST_RELEASE;
		}
	}
	await operator.start(site.members);
	const users = isSecure ? commandsOf(page('security.md').block('auth enable')) : [];
	for (const command of users.filter((each) => !each.includes('--user '))) {
		await operator.run(command, { alreadyDone: /already exists/ });
	}
	await writeBulk(drill);
}

/** The keys are written in random order, and some several times, so that a compaction touches most pages. */
async function writeBulk({ site, operator, dice, clients }: Drill): Promise<void> {
	const puts = site.shape.dataMegabytes * 1_000;
	const keys = dice.fork();
	site.report.comment(`a client makes ${puts} puts of ${VALUE_BYTES} bytes under ${BULK_PREFIX}`);
	const put = (key: number) => ({ request_put: { key: Buffer.from(`${BULK_PREFIX}${key}`), value: randomBytes(VALUE_BYTES) } });
	for (let done = 0; done < puts; done += PUTS_PER_TRANSACTION) {
		const success = [...new Set(Array.from({ length: PUTS_PER_TRANSACTION }, () => keys.below(0.8 * puts)))].map(put);
		await operator.until('a transaction', () => site.members[0].client.txn({ success }));
		for (const {
			request_put: { key, value },
		} of success) {
			clients.bulk.values.set(key.toString(), new TextDecoder().decode(value));
		}
	}
}
