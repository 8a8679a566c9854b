/** The steps that all restores share. */
import type { Drill } from '../drill.ts';
import { page } from '../site/manual.ts';
import type { Server } from '../site/server.ts';
import { copyData, moveAside } from './directories.ts';
import { newStrangers } from './strangers.ts';

/** Returns a revision that a snapshot of this member must contain from now on. */
export async function revisionHeldBy({ clients, operator }: Drill, server: Server): Promise<number> {
	const { revision } = clients.ledger;
	await operator.untilServing([server]);
	return revision;
}

/** `printed` is the import command for m1, and `afterImport` has further commands. The restored cluster must have every write up to `revision`. */
export async function restoreAll(drill: Drill, printed: string, revision: number, afterImport: readonly string[] = []): Promise<void> {
	const { site, operator, clients, faults } = drill;
	const recovery = page('recovery.md');
	// etcdutl bumps the revision only with flags.
	const bump = printed.includes('etcdutl') ? ` ${recovery.inline('--mark-compacted')}` : '';
	await operator.stop(site.members);
	if (faults.needs('oldSite')) {
		site.oldSite = await newStrangers(drill, (stranger, member) => copyData(drill, member, stranger));
	}
	for (const server of site.members) {
		await moveAside(drill, server);
		// The error for a directory with data, as after an interrupted import, asks for an empty one.
		const remedy = (output: string) =>
			/exists|not empty|already|found data/.test(output) ? operator.changeFiles(server, `rm -r ${server.dataDir}`) : null;
		await operator.perform(`${server.adapt(printed)}${bump}`, { on: server, remedy });
		for (const command of afterImport) {
			await operator.changeFiles(server, server.adapt(command));
		}
		if (server.joinCommand !== null) {
			await operator.changeFiles(server, server.adapt(page('join-tokens.md').block('joined.json')));
		}
		await operator.changeFiles(server, `${server.adapt(recovery.inline('chown -R'))}; rm -r ${server.dataDir}.old`);
	}
	clients.acceptLossAfter(revision);
	await operator.start(site.members);
}
