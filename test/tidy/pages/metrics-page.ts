/** Generates docs/reference/metrics.md from a running member's /metrics, and adds the metrics that only the source code shows. */
import { type Described, declaredMetrics } from './declared-metrics.ts';
import { cell, code, generatedFrom, table } from './markdown.ts';

/** These metrics depend on the operating system. They are omitted so that the page is the same on every platform. */
const OF_SYSTEM = /^(process_|os_fd_|nodejs_)/;
/** A metric is listed in the first section whose pattern matches. */
const SUBJECTS: readonly (readonly [string, RegExp])[] = [
	['Always zero or empty', /^etcd_grpc_proxy_|commit_(rebalance|spill)_duration/],
	['Backups and the log archive', /^quorate_backup/],
	['Tenants', /^quorate_tenant_/],
	['Live migration', /^quorate_migration_/],
	['Leader, Raft and elections', /leader|heartbeat|_raft_|tuning|learner|read_indexes/],
	['Write path', /proposals|quorate_write_|append_acknowledged|_apply|store_apply|store_batch|disk_wal/],
	['Members and peer network', /network_(peer|disconnected|active|known|snapshot)|quorate_peer_|member_slot|snapshots_refused/],
	['Leases', /lease/],
	['v3 watches', /watch(?!ers$|_requests)|mvcc_events|pending_events|slow_watcher|mvcc_watcher/],
	['v2 keys', /debugging_store_|quorate_v2_/],
	[
		'Store: keys, revisions, compaction, space',
		/mvcc|backend|quota|snap_|defrag|auth_revision|store_comparison|quorate_(prefix|disk|storage|store)_/,
	],
	['Memory pools and overload', /^quorate_(memory_pool|overload)_/],
	['Client requests', /grpc|read_stage|client_requests|request_duration|range_duration/],
	['Threads and actors', /quorate_(thread|actor)_/],
	['Health, versions, logs and certificates', /./],
];

const INTRODUCTION = `# Metrics

\`GET /metrics\` returns the metrics of one member. It is served on the client URLs and on \`--listen-metrics-urls\`.
[Monitoring](../how-to/monitoring.md) lists the most important metrics.

* Metrics that start with \`etcd_\`, \`grpc_\`, \`process_\` or \`os_\` have the same names, labels and buckets as in etcd 3.7,
  so dashboards and alerts for etcd work unchanged.
* Metrics that start with \`quorate_\` exist only in quorate.
* The metrics of backups, tenants, migrations, prefixes and certificates exist only while that feature is in use.
  Only the leader reports \`quorate_store_comparison_*\` and \`quorate_migration_lag_revisions\`.
* A proxy also serves [the number of its watchers](../how-to/proxy.md), under the same name as a member.
* Counters reset to 0 when the member restarts.
* [config/prometheus/rules.yml](../../config/prometheus/rules.yml) contains Prometheus alerting rules, and
  [config/grafana/quorate.json](../../config/grafana/quorate.json) is a Grafana dashboard.

quorate does not export etcd's Go runtime metrics (\`go_*\`) or its v2 read counters (\`etcd_debugging_store_reads_*\`).
For v2 reads, use \`/v2/stats/store\`.
`;
const END = `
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
	const scraped = metricsOf(page);
	const ofProxy = declaredMetrics(['src/proxy']);
	const ofMirror = declaredMetrics(['src/admin/ctl/mirror']);
	const known = [...scraped, ...ofProxy, ...ofMirror].map(({ name }) => name);
	const ofMember = [...scraped, ...declaredMetrics(['src', 'workers'], known)];
	const [zero, ...rest] = SUBJECTS.map(([title], subject) => {
		const own = ofMember.filter(({ name }) => SUBJECTS.findIndex(([, pattern]) => pattern.test(name)) === subject);
		return section(title, own);
	});
	const others = [section('Served by `quorate grpc-proxy`', ofProxy), section('Served by `quorate mirror`', ofMirror)];
	return [generatedFrom("a member's metrics and the source code"), INTRODUCTION, ...rest, zero, ...others, END].join('');
}

function section(title: string, metrics: readonly Described[]): string {
	const sorted = metrics.filter(({ name }) => !OF_SYSTEM.test(name)).sort((one, other) => (one.name < other.name ? -1 : 1));
	const rows = sorted.map(({ name, type, help }) => [code(name), type, cell(help)]);
	return `\n## ${title}\n\n${table(['Metric', 'Type', 'Meaning'], rows)}`;
}

function metricsOf(page: string): readonly Described[] {
	const types = new Map([...page.matchAll(/^# TYPE (\S+) (\S+)$/gm)].map(([, name = '', type = '']) => [name, type]));
	return [...page.matchAll(/^# HELP (\S+) (.*)$/gm)].map(([, name = '', help = '']) => ({ name, type: types.get(name) ?? '', help }));
}
