/** Makes a backup, and verifies it. */
import { page } from '../site/manual.ts';

export const procedure = {
	needs: { hasBackups: true },
	commands: 2,
	restarts: 0,
	async run({ operator }) {
		const backups = page('backups.md');
		await operator.perform(backups.inline('backup now'));
		await operator.perform(backups.inline('backup verify latest'));
		await operator.run(backups.inline('backup status'));
	},
};
