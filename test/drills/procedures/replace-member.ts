/** Replaces a machine that is running or down. */
import { page } from '../site/manual.ts';
import { forNewcomer, joinWith } from '../tasks/join.ts';

export const procedure = {
	commands: 1,
	restarts: 1,
	leaves: 'oldMachine',
	async run(drill) {
		const { site, dice } = drill;
		const old = dice.pick(site.members);
		const newcomer = site.newServer();
		site.expectToLeave(old);
		if (site.members.length >= 3 && dice.oneIn(2)) {
			await old.service.stop();
		}
		await joinWith(
			drill,
			forNewcomer(page('join-tokens.md').block('member replace m3 m4'), newcomer).replace('replace m3', `replace ${old.name}`),
			newcomer,
		);
		await site.retire(old);
	},
};
