/** Makes a backup, and restores the cluster from the latest one. */
import { readdirSync } from 'node:fs';
import { page } from '../site/manual.ts';
import { SANDBOX } from '../site/sandbox.ts';
import { restoreAll } from '../tasks/restore.ts';

export const procedure = {
	needs: { hasBackups: true },
	commands: 2,
	restarts: 1,
	async run(drill) {
		const backups = page('backups.md');
		const { revision } = drill.clients.ledger;
		const made = await drill.operator.perform(backups.inline('backup now'));
		// A restore with other addresses changes the cluster ID. The import then refuses `latest`, and asks for a name.
		const isShared = readdirSync(`${SANDBOX}/backups/quorate/snapshots`).length > 1;
		const name = isShared ? /snapshots\/\S+\.db/.exec(made)[0] : 'latest';
		await restoreAll(drill, backups.block('import latest').replace('latest', name), revision);
	},
};
