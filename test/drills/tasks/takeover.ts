/** Migrates a running etcd cluster in place. */
import type { Drill } from '../drill.ts';

export async function takeOver({ site, operator, dice, clients }: Drill): Promise<void> {
	// The page allows a killed etcd. Its WAL does not yet record that the last write is committed.
	if (dice.oneIn(2)) {
		await operator.until('a write', () => clients.ledger.write(site.members[0].client));
		await Promise.all(site.members.map(({ service }) => service.kill()));
	}
	await operator.stop(site.members);
	for (const server of site.members) {
		server.program = 'quorate';
		server.release = 'current';
	}
	await operator.start(site.members);
}
