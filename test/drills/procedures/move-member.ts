/** Moves a member with its data to another address. The member list is updated before the move, or after it as doctor advises. */

import { diagnose } from '../checks.ts';
import { page } from '../site/manual.ts';
import { copyData, newTwin } from '../tasks/directories.ts';
import { idOf } from '../tasks/join.ts';

export const procedure = {
	commands: 1,
	restarts: 1,
	leaves: 'oldMachine',
	async run(drill) {
		const { site, operator, dice } = drill;
		const old = dice.pick(site.members);
		const moved = await newTwin(drill, old);
		const updatesFirst = site.members.length === 1 || dice.oneIn(2);
		const alreadyDone = /Peer URLs already exists/;
		if (updatesFirst) {
			await operator.perform(
				page('cluster.md')
					.inline('member update')
					.replace('ID', await idOf(drill, old))
					.replace('URL', moved.peerUrl),
				{ alreadyDone },
			);
		}
		await site.retire(old);
		await copyData(drill, old, moved);
		site.members = [...site.members, moved];
		await operator.start([moved]);
		if (!updatesFirst) {
			const [advice] = await operator.until('doctor to advise the update', async () =>
				/quorate ctl member update [^"]+/.exec(JSON.stringify(await diagnose(drill))),
			);
			// While no peer has heard from the new address, doctor leaves it to the operator.
			await operator.perform(advice.replace('=URL', `=${moved.peerUrl}`), { alreadyDone });
		}
	},
};
