/**
 * Evaluates the alerts of etcd's monitoring mixin that depend on rates and latencies, using up to one minute of each member's metrics. Alerts that
 * need only the current state are evaluated by the member (server/dashboard/alerts.ts).
 */
import type { Alert, ClusterState, MemberRow } from '../../../protocol/interfaces/dashboard-state.ts';
import { showBytes, showMs } from '../../status/format.ts';
import { titleOf } from '../../status/member-title.ts';
import { increases, quantileMs, type Scrape, totalOf } from '../../status/metric-lines.ts';

const MILLISECONDS_PER_SECOND = 1_000;
/** Rates over a shorter window are too noisy. */
const SPAN_MILLISECONDS_MIN = 10_000;
const FAILED_WARNING = 0.01;
const FAILED_CRITICAL = 0.05;
/** The minimum number of requests for an alert. Without it, a single failure among five requests would raise one. */
const CALLS_MIN = 20;
const FAILURES: ReadonlySet<string> = new Set([
	'Unknown',
	'FailedPrecondition',
	'ResourceExhausted',
	'Internal',
	'Unavailable',
	'DataLoss',
	'DeadlineExceeded',
]);
const CALL_MILLISECONDS = 150;
/** Among fewer than a hundred calls, a single slow one would determine the p99. */
const SLOW_CALLS_TOLERATED = 5;
const FSYNC_WARNING_MILLISECONDS = 500;
const FSYNC_CRITICAL_MILLISECONDS = 1_000;
const COMMIT_MILLISECONDS = 250;
const BEHIND_SHARE = 0.5;
const FAILED_PROPOSALS_PER_SECOND = 5;
const GROWTH_MILLISECONDS = 4 * 3_600_000;
const FRAGMENTED_BYTES = 100 * 2 ** 20;
const FRAGMENTED_SHARE = 0.5;
const ARCHIVE_LAG_SECONDS_MAX = 600;
/** Only writes have a latency breakdown. A Txn without writes has none either. */
const WRITES: ReadonlySet<string> = new Set(['Put', 'DeleteRange', 'Txn']);
const CPU_REMEDY = 'relieve the CPU first, because this member is short of it';
const IN_USE = 'etcd_mvcc_db_total_size_in_use_in_bytes';

export function measuredAlerts({ members }: ClusterState, scrapes: ReadonlyMap<string, readonly Scrape[]>): readonly Alert[] {
	return members.flatMap((member) => {
		const memberScrapes = scrapes.get(member.id) ?? [];
		const [first, last] = [memberScrapes[0], memberScrapes.at(-1)];
		if (member.isStale || first === undefined || last === undefined || last.at - first.at < SPAN_MILLISECONDS_MIN) {
			return fragmented(member);
		}
		const span = { first, last };
		const found = [
			...calls(member, span),
			...disks(member, memberScrapes),
			...backgroundWrites(member, span),
			...proposals(member, span),
			...growth(member, span),
			...fragmented(member),
		];
		return [...found, ...logArchive(member, last)];
	});
}

interface Span {
	readonly first: Scrape;
	readonly last: Scrape;
}

/** The calls of one gRPC method in a span. */
interface Calls {
	readonly grpc_service: string;
	readonly grpc_method: string;
	readonly all: number;
	readonly failed: number;
}

function calls(member: MemberRow, span: Span): readonly Alert[] {
	const count = (isCounted: (code: string) => boolean): ReadonlyMap<string, number> =>
		increases(span.first, span.last, 'grpc_server_handled_total', (labels) =>
			isCounted(labels['grpc_code'] ?? '') ? `${labels['grpc_service']}/${labels['grpc_method']}` : null,
		);
	const failed = count((code) => FAILURES.has(code));
	const methods = [...count(() => true)].flatMap(([method, all]): readonly Calls[] => {
		const [grpc_service = '', grpc_method = ''] = method.split('/');
		return all < CALLS_MIN ? [] : [{ grpc_service, grpc_method, all, failed: failed.get(method) ?? 0 }];
	});
	return [...failedCalls(member, methods), ...slowCalls(member, methods, span)];
}

/** Raises one alert for all affected methods, because they usually have one cause. */
function failedCalls(member: MemberRow, methods: readonly Calls[]): readonly Alert[] {
	const failing = methods.filter(({ all, failed }) => failed / all > FAILED_WARNING);
	if (failing.length === 0) {
		return [];
	}
	const shares = failing.map(
		({ grpc_service, grpc_method, all, failed }) => `${((100 * failed) / all).toFixed(1)} % of ${grpc_service}/${grpc_method}`,
	);
	return [
		{
			name: 'etcdHighNumberOfFailedGRPCRequests',
			severity: failing.some(({ all, failed }) => failed / all > FAILED_CRITICAL) ? 'critical' : 'warning',
			member: member.id,
			what: `gRPC requests are failing on ${titleOf(member)}`,
			cause: `${shares.join(' and ')} requests failed. Typical causes are a missing leader, an exceeded storage quota or a slow quorum.`,
			remedy: 'check the Load view for the affected methods, and the member log for the cause',
		},
	];
}

function slowCalls(member: MemberRow, methods: readonly Calls[], { first, last }: Span): readonly Alert[] {
	const slow = methods.flatMap(({ grpc_service, grpc_method, all }) => {
		const which = { name: 'grpc_server_handling_seconds', labels: { grpc_service, grpc_method, grpc_type: 'unary' } };
		const quantile = (share: number): number => quantileMs([first, last], which, share) ?? 0;
		const isSlow = grpc_method !== 'Defragment' && quantile(Math.min(0.99, 1 - SLOW_CALLS_TOLERATED / all)) > CALL_MILLISECONDS;
		return isSlow ? [{ grpc_service, grpc_method, p99: quantile(0.99) }] : [];
	});
	const [slowest] = slow.sort((a, b) => b.p99 - a.p99);
	if (slowest === undefined) {
		return [];
	}
	return [
		{
			name: 'etcdGRPCRequestsSlow',
			severity: 'critical',
			member: member.id,
			what: `gRPC requests are slow on ${titleOf(member)}`,
			cause: slow.map(({ grpc_service, grpc_method, p99 }) => `The p99 latency of ${grpc_service}/${grpc_method} is ${showMs(p99)} ms.`).join(' '),
			remedy: member.state?.isShortOfCpu ? CPU_REMEDY : slowCallRemedy(slowest.grpc_method),
		},
	];
}

function perSecond(counter: string, { first, last }: Span): number {
	return (MILLISECONDS_PER_SECOND * (totalOf(last.samples, counter) - totalOf(first.samples, counter))) / (last.at - first.at);
}

function slowCallRemedy(method: string): string {
	return WRITES.has(method)
		? 'check the latency breakdown of the slowest requests in the Load view'
		: 'check the keys and clients of the slowest requests in the Load view, and the utilization in the Threads view';
}

function disks(member: MemberRow, memberScrapes: readonly Scrape[]): readonly Alert[] {
	const found: Alert[] = [];
	const fsync = quantileMs(memberScrapes, { name: 'etcd_disk_wal_fsync_duration_seconds' }, 0.99);
	if (fsync !== null && fsync > FSYNC_WARNING_MILLISECONDS) {
		found.push({
			name: 'etcdHighFsyncDurations',
			severity: fsync > FSYNC_CRITICAL_MILLISECONDS ? 'critical' : 'warning',
			member: member.id,
			what: `High fsync latency on ${titleOf(member)}`,
			cause: `The p99 latency of WAL fsyncs is ${showMs(fsync)} ms.`,
			remedy: member.state?.isShortOfCpu ? CPU_REMEDY : 'check what else writes to that disk, or use a faster disk',
		});
	}
	const commit = quantileMs(memberScrapes, { name: 'etcd_disk_backend_commit_duration_seconds' }, 0.99);
	if (commit !== null && commit > COMMIT_MILLISECONDS) {
		found.push({
			name: 'etcdHighCommitDurations',
			severity: 'warning',
			member: member.id,
			what: `Slow store commits on ${titleOf(member)}`,
			cause: `The p99 LMDB commit latency is ${showMs(commit)} ms. These commits do not wait for an fsync, but they do wait for pages to be read from disk.`,
			remedy: 'give the member more memory or CPU',
		});
	}
	return found;
}

function backgroundWrites(member: MemberRow, span: Span): readonly Alert[] {
	const share = perSecond('quorate_disk_write_back_behind_seconds_total', span);
	if (share <= BEHIND_SHARE) {
		return [];
	}
	return [
		{
			name: 'quorateBackgroundWritesBehind',
			severity: 'warning',
			member: member.id,
			what: `Background writes are falling behind on ${titleOf(member)}`,
			cause: `Checkpoints and compactions were behind their schedule for ${Math.round(100 * share)} % of the time, and competed with the WAL.`,
			remedy: member.state?.isShortOfCpu ? CPU_REMEDY : 'raise the IOPS or the throughput of the data disk, or reduce the writes',
		},
	];
}

function proposals(member: MemberRow, span: Span): readonly Alert[] {
	const rate = perSecond('etcd_server_proposals_failed_total', span);
	if (rate <= FAILED_PROPOSALS_PER_SECOND) {
		return [];
	}
	return [
		{
			name: 'etcdHighNumberOfFailedProposals',
			severity: 'warning',
			member: member.id,
			what: `Writes are failing on ${titleOf(member)}`,
			cause: `${rate.toFixed(1)} proposals fail per second because there is no leader, or no quorum responds in time.`,
			remedy: 'check the elections and the follower latencies in the Leader latency view',
		},
	];
}

function growth({ state, ...member }: MemberRow, { first, last }: Span): readonly Alert[] {
	const quota = state?.quotaBytes ?? 0;
	const used = totalOf(last.samples, IN_USE);
	const rate = (used - totalOf(first.samples, IN_USE)) / (last.at - first.at);
	if (quota <= 0 || used + rate * GROWTH_MILLISECONDS < quota) {
		return [];
	}
	const cause = `It is growing by ${showBytes(rate * MILLISECONDS_PER_SECOND)} per second. At this rate it will reach its quota within four hours.`;
	return [
		{
			name: 'etcdExcessiveDatabaseGrowth',
			severity: 'warning',
			member: member.id,
			what: `The store of ${titleOf(member)} is growing fast`,
			cause,
			remedy: 'find the client that writes the most, and enable compaction with --auto-compaction-retention',
		},
	];
}

/** Only members that are configured to archive the log export these metrics. */
function logArchive(member: MemberRow, { samples }: Scrape): readonly Alert[] {
	const lagSeconds = totalOf(samples, 'quorate_backup_log_behind_seconds');
	const isLagging = lagSeconds > ARCHIVE_LAG_SECONDS_MAX;
	if (totalOf(samples, 'quorate_backup_log_failing') === 0 && !isLagging) {
		return [];
	}
	return [
		{
			name: 'quorateBackupLogBehind',
			severity: isLagging ? 'critical' : 'warning',
			member: member.id,
			what: `Log archiving is failing or lagging on ${titleOf(member)}`,
			cause: lagSeconds === 0 ? 'There is no recovery point yet.' : `The latest recovery point is ${Math.round(lagSeconds)} seconds old.`,
			remedy: 'check the member log for the cause, and check that --backup-target is reachable and has free space',
		},
	];
}

/** Fragmentation is harmless because freed pages are reused, but etcd operators expect this alert. */
function fragmented({ state, ...member }: MemberRow): readonly Alert[] {
	if (state === null || state.usedBytes <= FRAGMENTED_BYTES || state.usedBytes >= FRAGMENTED_SHARE * state.fileBytes) {
		return [];
	}
	return [
		{
			name: 'etcdDatabaseHighFragmentationRatio',
			severity: 'warning',
			member: member.id,
			what: `The store file of ${titleOf(member)} is mostly free space`,
			cause: `${showBytes(state.usedBytes)} of ${showBytes(state.fileBytes)} are in use. New writes reuse the free pages.`,
			remedy: 'if disk space is low, run etcdctl defrag',
		},
	];
}
