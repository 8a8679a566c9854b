/** Makes a backup, and verifies it. */
import { page } from '../site/manual.ts';
import { backUpNow } from '../tasks/backup.ts';

export const procedure = {
	needs: { hasBackups: true },
	commands: 2,
	restarts: 0,
	async run(drill) {
		const backups = page('backups.md');
		await drill.operator.perform(backups.inline('backup verify latest').replace('latest', await backUpNow(drill)));
		await drill.operator.run(backups.inline('backup status'));
	},
};
