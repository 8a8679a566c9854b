/** A running member's machine is cloned. The clone's service stays enabled for the rest of the drill. */
import { canDetectClones, copyData, newTwin, startStray } from '../tasks/directories.ts';

export const accident = {
	async strike(drill, original) {
		if (!drill.site.members.includes(original) || !(await canDetectClones(drill))) {
			return false;
		}
		const clone = await newTwin(drill, original);
		drill.site.report.comment(`${clone.machine.host} is a clone of ${original.machine.host}`);
		await original.service.whilePaused(() => copyData(drill, original, clone));
		await drill.operator.untilServing([original]);
		await startStray(drill, clone);
		await drill.operator.until('the clone to exit', () => !clone.service.isRunning);
		return true;
	},
};
