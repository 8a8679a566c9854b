/** Adds a machine with a join token. */
import { page } from '../site/manual.ts';
import { forNewcomer, joinWith } from '../tasks/join.ts';

export const procedure = {
	commands: 1,
	restarts: 1,
	async run(drill) {
		const newcomer = drill.site.newServer();
		await joinWith(drill, forNewcomer(page('join-tokens.md').block('member add m4 --join'), newcomer), newcomer);
	},
};
