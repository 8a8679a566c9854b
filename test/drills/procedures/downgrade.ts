/** Installs the previous release on one member at a time. */
import { PREVIOUS } from '../site/sandbox.ts';
import { rollingRestart } from '../tasks/rolling.ts';

export const procedure = {
	commands: 0,
	restarts: 2,
	async run(drill) {
		await rollingRestart(drill, (server) => {
			server.release = PREVIOUS;
		});
	},
};
