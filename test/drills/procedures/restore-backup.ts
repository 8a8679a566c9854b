/** Makes a backup, and restores the cluster from the latest one. */
import { importLatest } from '../../support/manual/flag-commands.ts';
import { backUpNow } from '../tasks/backup.ts';
import { restoreAll } from '../tasks/restore.ts';

export const procedure = {
	needs: { hasBackups: true },
	commands: 2,
	restarts: 1,
	leaves: 'oldSite',
	async run(drill) {
		const { revision } = drill.clients.ledger;
		const name = await backUpNow(drill);
		await restoreAll(drill, importLatest().replace('latest', name), revision);
	},
};
