/** Checks the cluster, and installs this build on one member at a time. */
import { commandsOf, page } from '../site/manual.ts';
import { rollingRestart } from '../tasks/rolling.ts';

export const procedure = {
	needs: { startsMixed: true },
	commands: 2,
	restarts: 2,
	async run(drill) {
		const [first] = drill.site.members;
		const upgrades = page('upgrades.md');
		// Exit code 1 means warnings, such as one about the small disks.
		await drill.operator.perform(`${first.adapt(commandsOf(upgrades.block('upgrade --check'))[0])} || [ $? = 1 ]`);
		await drill.operator.perform(first.adapt(upgrades.inline('snapshot save')), { to: [first] });
		await rollingRestart(drill, (server) => {
			server.release = 'current';
		});
	},
};
