/** A machine that was replaced, given up or moved away from boots again with its old data. */
import { canDetectClones, startStray } from '../tasks/directories.ts';

export const accident = {
	needs: 'oldMachine',
	comesAfter: true,
	async strike(drill) {
		const { site, dice } = drill;
		const old = dice.pick(site.retired);
		const hasMoved = site.members.some(({ name }) => name === old.name);
		if (hasMoved && !(await canDetectClones(drill))) {
			return false;
		}
		site.retired = site.retired.filter((server) => server !== old);
		site.report.comment(`${old.machine.host} boots again`);
		await startStray(drill, old);
		return true;
	},
};
