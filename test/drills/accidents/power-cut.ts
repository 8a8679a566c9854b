/** One machine or all lose power, and with it everything that was not fsynced. */

export const accident = {
	async strike({ site, dice, faults }, victim) {
		const servers = dice.oneIn(3) ? [...new Set([victim, ...site.members])] : [victim];
		site.report.comment(`power cut on ${servers.map(({ machine }) => machine.host)}`);
		await Promise.all(servers.map(({ service, machine }) => service.kill({ staysDown: true }).then(() => machine.losePower())));
		faults.keep(dice.pick([0, 0, 8]), () => {
			for (const { service } of servers.filter((server) => server.service.isEnabled)) {
				service.start();
			}
		});
		return true;
	},
};
