/** Installs the last release on one member at a time. */
import { LAST_RELEASE } from '../../support/members/releases.ts';
import { rollingRestart } from '../tasks/rolling.ts';

export const procedure = {
	commands: 0,
	restarts: 2,
	async run(drill) {
		await rollingRestart(drill, (server) => {
			server.release = LAST_RELEASE;
		});
	},
};
