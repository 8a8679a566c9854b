/** The operator runs a member by hand as root for a while, and then returns to the service's user. */
import { page } from '../site/manual.ts';
import { isLegacy, TESTED } from '../site/sandbox.ts';

export const accident = {
	async strike({ faults, operator }, server) {
		const { service, program, release } = server;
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
		faults.keep(4, async () => {
			await runAs('quorate');
			// Legacy releases leave their backups to root, and their pages have no remedy.
			if (!isLegacy(TESTED) && [release, server.release].some(isLegacy)) {
				await operator.run(page('backups.md').inline('chown'));
			}
		});
		return true;
	},
};
