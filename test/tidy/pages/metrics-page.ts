/** Generates docs/reference/metrics.md from a running member's /metrics, so names, types and help texts match what Prometheus scrapes. */
import { cell, code, generatedFrom, table } from './markdown.ts';

interface Described {
	readonly name: string;
	readonly type: string;
	readonly help: string;
}

/** These metrics depend on the operating system. They are omitted so that the page is the same on every platform. */
const OF_SYSTEM = /^(process_|os_fd_|nodejs_)/;
/** A metric is listed in the first section whose pattern matches. */
const SUBJECTS: readonly (readonly [string, RegExp])[] = [
	['Always zero or empty', /^etcd_grpc_proxy_|commit_(rebalance|spill)_duration/],
	['Leader, Raft and elections', /leader|heartbeat|_raft_|tuning|learner|read_indexes/],
	['Write path', /proposals|quorate_write_|append_acknowledged|_apply|store_apply|store_batch|disk_wal/],
	['Members and peer network', /network_(peer|disconnected|active|known|snapshot)|quorate_peer_|member_slot|snapshots_refused/],
	['Leases', /lease/],
	['v3 watches', /watch(?!ers$|_requests)|mvcc_events|pending_events|slow_watcher|mvcc_watcher/],
	['v2 keys', /debugging_store_/],
	['Store: keys, revisions, compaction, space', /mvcc|backend|quota|snap_|defrag|auth_revision|store_comparison|quorate_prefix_/],
	['Client requests', /grpc|client_requests|request_duration|range_duration/],
	['Threads and actors', /quorate_(thread|actor)_/],
	['Health, versions, logs and certificates', /./],
];

const INTRODUCTION = `# Metrics

\`GET /metrics\` returns the metrics of one member. It is served on the client URLs and on \`--listen-metrics-urls\`.
[Monitoring](../how-to/monitoring.md) lists the most important metrics.

* Metrics that start with \`etcd_\`, \`grpc_\`, \`process_\` or \`os_\` have the same names, labels and buckets as in etcd 3.7,
  so dashboards and alerts for etcd work unchanged.
* Metrics that start with \`quorate_\` exist only in quorate.
* Counters reset to 0 when the member restarts.
* [config/prometheus/rules.yml](../../config/prometheus/rules.yml) contains Prometheus alerting rules, and
  [config/grafana/quorate.json](../../config/grafana/quorate.json) is a Grafana dashboard.

quorate does not export etcd's Go runtime metrics (\`go_*\`) or its v2 read counters (\`etcd_debugging_store_reads_*\`).
For v2 reads, use \`/v2/stats/store\`.
`;
const END = `
## Live migration

These metrics exist only after a [live migration](../how-to/live-migration.md) has been started.

| Metric | Type | Meaning |
|---|---|---|
| \`quorate_migration_blockers\` | gauge | Conditions that prevent the cutover of the migration from etcd. |
| \`quorate_migration_equal_revision\` | gauge | The last revision at which the hashes of both clusters were equal. |
| \`quorate_migration_equal_seconds\` | gauge | Time for which every comparison of the hashes has found them equal. |
| \`quorate_migration_lag_revisions\` | gauge | Revisions of etcd that the leader has not applied yet. Only the leader reports it. |
| \`quorate_migration_phase\` | gauge | 1 for the current phase (label \`phase\`) of the migration from etcd, otherwise 0. |

## Process

\`process_*\` (CPU, memory, file descriptors, network), \`os_fd_*\` and \`nodejs_version_info\` describe the process.
Their availability depends on the operating system.

## Labels

| Label | Value |
|---|---|
| \`To\`, \`From\`, \`Remote\` | The ID of the other member, in hexadecimal. |
| \`Local\` | The ID of this member. |
| \`slot\` | The number that identifies a member internally. \`quorate_member_slot\` maps this number to the member's ID and name. |
| \`grpc_service\`, \`grpc_method\`, \`grpc_type\`, \`grpc_code\` | The gRPC service and method, the call type (unary or stream), and the returned status. |
| \`op\`, \`version\`, \`success\` | The type of the applied command, its API version (v2 or v3), and whether it succeeded. |
| \`prefix\` | A key prefix. The series with an empty value covers all keys outside the listed prefixes. |
| \`stage\` | A stage of a write: \`queue\`, \`flush\` (the WAL fsync), \`quorum\`, \`apply\` or \`answer\` (the response). A read has \`quorum\` and \`apply\`. |
| \`quantile\` | \`0.5\`, \`0.99\`, or \`1\` for the maximum. |
| \`actor\`, \`role\`, \`thread\` | The name of an [actor](glossary.md#inside-a-member) (\`api/0\`), its kind (\`api\`), and its thread. A thread's name lists the actors that run on it (\`raft/0+log/0\`). |
`;

/** `page` is the response body of GET /metrics. */
export function metricsPage(page: string): string {
	const described = metricsOf(page).filter(({ name }) => !OF_SYSTEM.test(name));
	const sections = SUBJECTS.map(([title], subject) => {
		const own = described.filter(({ name }) => SUBJECTS.findIndex(([, pattern]) => pattern.test(name)) === subject);
		const rows = own.sort((one, other) => (one.name < other.name ? -1 : 1)).map(({ name, type, help }) => [code(name), type, cell(help)]);
		return { title, rows };
	});
	const [zero, ...rest] = sections.map(({ title, rows }) => `\n## ${title}\n\n${table(['Metric', 'Type', 'Meaning'], rows)}`);
	return [generatedFrom("a member's metrics"), INTRODUCTION, ...rest, zero, END].join('');
}

function metricsOf(page: string): readonly Described[] {
	const types = new Map([...page.matchAll(/^# TYPE (\S+) (\S+)$/gm)].map(([, name = '', type = '']) => [name, type]));
	return [...page.matchAll(/^# HELP (\S+) (.*)$/gm)].map(([, name = '', help = '']) => ({ name, type: types.get(name) ?? '', help }));
}
