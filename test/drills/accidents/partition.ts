/** A member is cut off, together with some of the machines that are not members. The clients reach both sides. */
import { partitionPods } from '../../proofs/network/pod-network.ts';

export const accident = {
	async strike({ site, dice, faults }, victim) {
		const minority = site.servers.filter((server) => server === victim || (!site.members.includes(server) && !dice.oneIn(4)));
		const others = site.servers.filter((server) => !minority.includes(server));
		if (others.length === 0) {
			return false;
		}
		site.report.comment(`partition: ${minority.map(({ machine }) => machine.host)} cannot reach the others`);
		const heal = partitionPods(...[minority, others].map((side) => side.map(({ machine }) => machine.network)));
		faults.keep(dice.pick([2, 5, 20]), () => {
			site.report.comment('the partition heals');
			heal();
		});
		return true;
	},
};
