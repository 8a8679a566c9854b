/** Moves the WAL of each member to its own disk, or back. */
import { page } from '../site/manual.ts';
import { rollingRestart } from '../tasks/rolling.ts';

export const procedure = {
	commands: 0,
	restarts: 2,
	async run(drill) {
		const [, walDisk] = /--wal-dir (\S+)/.exec(page('disks.md', 'The WAL on its own disk').block('--wal-dir'));
		await rollingRestart(drill, (server) => {
			server.walDir = server.walDir === walDisk ? server.dataDir : walDisk;
		});
	},
};
