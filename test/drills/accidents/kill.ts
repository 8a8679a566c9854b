/** A member is killed, and systemd restarts it. */

export const accident = {
	async strike(_drill, { service }) {
		const { isRunning } = service;
		await service.kill();
		return isRunning;
	},
};
