/** After a restore, all old machines boot with the data that the restore has abandoned. */
import { bootStrangers, canMeetStrangers } from '../tasks/strangers.ts';

export const accident = {
	needs: 'oldSite',
	comesAfter: true,
	async strike(drill, victim) {
		const { site } = drill;
		if (!canMeetStrangers(drill)) {
			return false;
		}
		site.report.comment(`the old site boots: ${site.oldSite.map(({ machine }) => machine.host)}`);
		await bootStrangers(drill, site.oldSite, victim);
		return true;
	},
};
