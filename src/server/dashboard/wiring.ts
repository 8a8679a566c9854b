/** Connects the dashboard to an API worker. */

import { RTT_HISTORY, STATE } from '../../net/peers/rpcs.ts';
import { STATE_MILLISECONDS } from '../../net/peers/wiring.ts';
import type { Activity } from '../../protocol/thread-messages.ts';
import { throttledSeconds } from '../../runtime/process-limits.ts';
import { addonRemedy } from '../../storage/lmdb/addon/status.ts';
import { hasFixedAddon } from '../../storage/lmdb/library.ts';
import { readDashboardFiles } from '../transport/dashboard-files.ts';
import type { ApiContext } from '../wiring.ts';
import { openDashboard } from './routes.ts';

export async function openWorkerDashboard({ config, self, worker, workers, readers, peers, scrape }: ApiContext, activity: () => Activity) {
	const options = {
		memberId: self.memberId,
		heartbeatMs: config.heartbeatInterval,
		electionMs: config.electionTimeout,
		quotaBytes: config.quotaBackendBytes,
		v2AnonymousAccess: config.enableV2 && config.auth.v2AnonymousAccess,
		writes: config.dashboardWrites,
		maxRequestBytes: config.maxRequestBytes,
	};
	return openDashboard(options, {
		worker,
		scrape,
		throttledSeconds,
		storeSizes: () => readers.sizes(),
		activity: workers.query('activity', activity),
		addonRemedy: hasFixedAddon() ? null : addonRemedy(),
		files: await readDashboardFiles(),
		fetchReport: (member) => peers.call(member, STATE, {}, STATE_MILLISECONDS),
		fetchRttHistory: (member) => peers.call(member, RTT_HISTORY, {}),
	});
}
