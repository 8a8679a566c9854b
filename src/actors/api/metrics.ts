/** The metrics of the api actor. They use etcd's names where etcd has them. The values of all workers are aggregated. */

import type { ReadView } from '../../base/engine.ts';
import { counter, gauge, type Metric } from '../../base/metric.ts';
import { clusterVersions } from '../../state/members/versions.ts';
import type { ApiParts } from './parts.ts';

export function workerMetrics({ proposals, reads, v2Watches, stages, disk, store, status, admission, publication }: ApiParts): readonly Metric[] {
	const { pending, failed, retried } = proposals;
	const { size, requests } = v2Watches;
	const reportsVersions = publication !== null && status.isServing && !admission.isDraining;
	return [
		gauge('etcd_server_proposals_pending', 'Pending proposals submitted by this member.', pending),
		counter('etcd_server_proposals_failed_total', 'Proposals submitted by this member that failed or whose outcome is unknown.', failed),
		counter('quorate_proposals_retried_total', 'Proposals that were lost in a leader change and proposed again.', retried),
		counter('etcd_server_slow_read_indexes_total', 'ReadIndex requests that timed out and were retried.', reads.slow),
		counter('etcd_server_read_indexes_failed_total', 'Failed linearizable reads.', reads.failed),
		gauge('etcd_debugging_store_watchers', 'Open v2 watches.', size),
		counter('etcd_debugging_store_watch_requests_total', 'v2 watch requests received.', requests),
		gauge('etcd_server_is_learner', '1 if this member is a learner, otherwise 0.', Number(status.isLearner), 'max'),
		...stages.metrics(),
		...reads.metrics(),
		...(reportsVersions ? store.reader.read(versionMetrics) : []),
		...disk.metrics(),
	];
}

function versionMetrics(view: ReadView): readonly Metric[] {
	const { cluster, members, downgradeTarget } = clusterVersions(view);
	const byMember = members.map(({ id, name, version }) => ({ labels: { id, name }, value: version ?? 0 }));
	return [
		gauge('quorate_cluster_protocol_version', 'The cluster version: the lowest protocol version among all members.', cluster, 'max'),
		gauge('quorate_member_protocol_version', 'Protocol version of each member; 0 if it has not reported one.', byMember, 'max'),
		gauge('quorate_cluster_downgrade_target', 'Target protocol version of the current downgrade, or 0 if none.', downgradeTarget ?? 0, 'max'),
	];
}
