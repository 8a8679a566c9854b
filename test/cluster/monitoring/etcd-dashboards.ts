/**
 * The PromQL queries of existing etcd dashboards and alerts: the Grafana panels and the left-hand sides of the alert rules in etcd's monitoring mixin
 * (contrib/mixin of etcd-io/etcd, Apache-2.0). Each must return data for a running cluster, or its panel would be empty.
 */

const JOB = 'job="quorate"';
const FAILED = 'grpc_code=~"Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"';

function streams(service: string): string {
	const labels = `{${JOB},grpc_service="etcdserverpb.${service}",grpc_type="bidi_stream"}`;
	return `sum(grpc_server_started_total${labels}) - sum(grpc_server_handled_total${labels})`;
}

function p99(histogram: string, by = 'instance, le'): string {
	return `histogram_quantile(0.99, sum by (${by}) (rate(${histogram}_bucket{${JOB}}[1m])))`;
}

export const ETCD_DASHBOARD: readonly string[] = [
	`sum(etcd_server_has_leader{${JOB}})`,
	`sum(rate(grpc_server_started_total{${JOB},grpc_type="unary"}[1m]))`,
	`sum(rate(grpc_server_handled_total{${JOB},grpc_type="unary",${FAILED}}[1m]))`,
	streams('Watch'),
	streams('Lease'),
	`etcd_mvcc_db_total_size_in_bytes{${JOB}}`,
	p99('etcd_disk_wal_fsync_duration_seconds'),
	p99('etcd_disk_backend_commit_duration_seconds'),
	`process_resident_memory_bytes{${JOB}}`,
	`rate(etcd_network_client_grpc_received_bytes_total{${JOB}}[1m])`,
	`rate(etcd_network_client_grpc_sent_bytes_total{${JOB}}[1m])`,
	`sum by (instance) (rate(etcd_network_peer_received_bytes_total{${JOB}}[1m]))`,
	`sum by (instance) (rate(etcd_network_peer_sent_bytes_total{${JOB}}[1m]))`,
	`changes(etcd_server_leader_changes_seen_total{${JOB}}[1d])`,
	p99('etcd_network_peer_round_trip_time_seconds'),
];

/** Subqueries use a step of one second instead of etcd's one minute, so that tests need not wait. */
export const ETCD_ALERTS: readonly string[] = [
	`sum without (instance) (rate(etcd_network_peer_sent_failures_total{${JOB}}[120s]))`,
	`sum without (instance) (up{${JOB}} == bool 1)`,
	`increase((max without (instance) (etcd_server_leader_changes_seen_total{${JOB}}))[15m:1s])`,
	`sum without (grpc_type, grpc_code) (rate(grpc_server_handled_total{${JOB},${FAILED}}[5m]))`,
	`histogram_quantile(0.99, sum without (grpc_type) (rate(grpc_server_handling_seconds_bucket{${JOB},grpc_method!="Defragment",grpc_type="unary"}[5m])))`,
	`rate(etcd_server_proposals_failed_total{${JOB}}[15m])`,
	`last_over_time(etcd_mvcc_db_total_size_in_bytes{${JOB}}[5m]) / last_over_time(etcd_server_quota_backend_bytes{${JOB}}[5m])`,
	`predict_linear(etcd_mvcc_db_total_size_in_bytes{${JOB}}[4h], 14400)`,
	`last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{${JOB}}[5m]) / last_over_time(etcd_mvcc_db_total_size_in_bytes{${JOB}}[5m])`,
];

/** Metrics that other dashboards use, in addition to those in test/clients/metric-names.ts. */
export const ETCD_NAMES: readonly string[] = [
	'etcd_server_request_duration_seconds_bucket',
	'etcd_server_apply_duration_seconds_bucket',
	'etcd_server_range_duration_seconds_bucket',
	'etcd_server_go_version',
	'etcd_network_known_peers',
	'etcd_mvcc_hash_duration_seconds_bucket',
	'etcd_mvcc_hash_rev_duration_seconds_bucket',
	'etcd_mvcc_db_open_read_transactions',
	'etcd_disk_wal_write_duration_seconds_bucket',
	'etcd_disk_backend_defrag_duration_seconds_bucket',
	'etcd_disk_backend_snapshot_duration_seconds_bucket',
	'etcd_disk_defrag_inflight',
	'etcd_snap_fsync_duration_seconds_bucket',
	'etcd_snap_db_save_total_duration_seconds_bucket',
	'etcd_debugging_auth_revision',
	'etcd_debugging_mvcc_db_compaction_last',
	'etcd_debugging_snap_save_total_duration_seconds_bucket',
	'etcd_debugging_server_watch_send_loop_watch_stream_duration_seconds_bucket',
	'etcd_debugging_disk_backend_commit_write_duration_seconds_bucket',
	'etcd_grpc_proxy_cache_hits_total',
];
