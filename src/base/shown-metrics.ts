/** Selects the metrics that the dashboard shows. They are a subset of /metrics, so the two always agree. */

/** `all` is the whole /metrics page, and `shown` is the subset for the dashboard. */
export type MetricsScope = 'all' | 'shown';

const SHOWN = [
	'etcd_disk_wal_fsync_duration_seconds',
	'etcd_disk_backend_commit_duration_seconds',
	'quorate_disk_write_back_behind_seconds_total',
	'etcd_mvcc_db_total_size_in_use_in_bytes',
	'etcd_server_proposals_pending',
	'etcd_server_proposals_failed_total',
	'etcd_debugging_mvcc_watcher_total',
	'etcd_debugging_mvcc_slow_watcher_total',
	'grpc_server_handled_total',
	'grpc_server_handling_seconds',
	'process_resident_memory_bytes',
	'process_cpu_seconds_total',
	'quorate_actor_',
	'quorate_append_acknowledged_seconds',
	'quorate_backup_log_',
	'quorate_certificate_',
	'quorate_leases',
	'quorate_member_slot',
	'quorate_memory_pool_',
	'quorate_migration_lag_revisions',
	'quorate_raft_',
	'quorate_read_stage_seconds',
	'quorate_store_apply_seconds',
	'quorate_store_comparison_',
	'quorate_thread_busy_seconds_total',
	'quorate_thread_cpu_',
	'quorate_thread_idle_seconds_total',
	'quorate_thread_mailbox_depth',
	'quorate_thread_turn_seconds',
	'quorate_tuning_',
	'quorate_v2_responses_total',
	'quorate_write_',
];
const SHOWN_NAME = new RegExp(`^(?:${SHOWN.join('|')})`);
const SHOWN_LINES = new RegExp(`${SHOWN_NAME.source}.*(?<! 0)$`, 'gm');
const LINES_MAX = 1_000;

export function isShown(name: string): boolean {
	return SHOWN_NAME.test(name);
}

/** Returns the dashboard's lines from a /metrics page. Omits zero samples, since most gRPC methods are never called. */
export function shownMetrics(page: string): readonly string[] {
	return page.match(SHOWN_LINES)?.slice(0, LINES_MAX) ?? [];
}
