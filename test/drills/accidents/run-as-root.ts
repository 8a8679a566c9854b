/** The operator runs a member by hand as root for a while, and then returns to the service's user. */

export const accident = {
	async strike({ faults }, { service, program }) {
		if (program === 'etcd') {
			return false;
		}
		const runAs = async (user): Promise<void> => {
			service.user = user;
			if (service.isEnabled) {
				await service.stop();
				service.start();
			}
		};
		await runAs('root');
		faults.keep(4, () => runAs('quorate'));
		return true;
	},
};
