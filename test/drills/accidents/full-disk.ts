/** Another program fills a member's disk, entirely or nearly. The remedy is the one for exit code 11: free some space, and restart. */

import { delay } from '../../support/eventually.ts';

const DISK_FULL = 11;
/** A member that has just met the full disk may still be exiting. */
const EXIT_MS = 2_000;

export const accident = {
	async strike({ site, dice, faults }, { machine, service, walDir, program }) {
		if (program === 'etcd') {
			return false;
		}
		const disk = walDir === '/mnt/wal' && dice.oneIn(3) ? machine.walDisk : machine.dataDisk;
		const megabytes = dice.pick([0, 15, 15, 30]);
		site.report.comment(`${disk.path} is filled until ${megabytes} MiB are free`);
		if (megabytes === 0 || faults.procedure.freesSpace !== true) {
			service.explainedCodes.add(DISK_FULL);
		}
		disk.fillUpTo(megabytes * 2 ** 20);
		faults.keep(dice.pick([1, 3]), async () => {
			site.report.comment(`${disk.path} has free space again`);
			disk.removeBallast();
			await delay(EXIT_MS);
			service.explainedCodes.delete(DISK_FULL);
			if (service.isEnabled) {
				service.start();
			}
		});
		return true;
	},
};
