/**
 * Keeps a founding member from serving an empty store in place of a cluster that has backups. If the target is unreachable, the member starts, and
 * the leader protects the backups later (services/backups/restores/history.ts).
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { FatalError } from '../base/exit-codes.ts';
import type { Config } from '../config/config.ts';
import { runWork } from '../services/backups/run.ts';
import type { ReportedCluster } from '../state/members/joining.ts';
import { NOT_RESTORED } from '../state/members/restored-state.ts';

const LIST_MILLISECONDS_MAX = 10_000;

/** `reports` are the responses of the other founders. */
export async function refuseIfBackedUp(config: Config, clusterId: string, reports: readonly ReportedCluster[]): Promise<void> {
	if (config.backups === null || !completesEmptyQuorum(config.initialCluster.length, clusterId, reports)) {
		return;
	}
	const listing = runWork<'list'>({ task: 'list', where: { settings: config.backups } });
	const listed = await Promise.race([listing, sleep(LIST_MILLISECONDS_MAX, null, { ref: false })]);
	// The other founders may have formed the cluster since they responded, and have made a backup of revision 1.
	const newest = listed?.ok === true ? listed.value.backups.findLast((backup) => backup.clusterId === clusterId && backup.revision > 1) : undefined;
	if (newest !== undefined) {
		const fact = `--data-dir=${config.dataDir} is empty, but --backup-target=${config.backups.target} has backups of this cluster, such as ${newest.name}`;
		const remedies = 'mount the volume with the data, restore it with quorate import latest, or give a new cluster another --backup-target';
		throw new FatalError('member_known', `${fact}: ${remedies}`);
	}
}

/** False for a founder that is merely late: its peers either report a cluster that has run, or do not respond. */
export function completesEmptyQuorum(founders: number, clusterId: string, reports: readonly ReportedCluster[]): boolean {
	const own = reports.filter((report) => report.clusterId === clusterId);
	const hasData = own.some(({ members, restoredState = NOT_RESTORED }) => restoredState !== NOT_RESTORED || members.some(({ name }) => name !== ''));
	return !hasData && own.length + 1 > founders / 2;
}
