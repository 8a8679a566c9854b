/**
 * The alerts and notices that depend on rates and latencies. They compare the first and the last of a member's recent scrapes (alert-metrics.ts).
 *
 * None of the alerts is critical. In every release, a critical alert fails `top`, `explain` and `upgrade --check`, and one client with a short
 * deadline is enough to make requests fail.
 */
import { MILLISECONDS_PER_SECOND } from '../../base/duration.ts';
import { increases, quantileMs, type Scrape, totalOf } from '../../base/text/metric-lines.ts';
import { showBytes, showMs } from '../../base/text/quantities.ts';
import type { Alert, MemberRow } from '../../protocol/interfaces/dashboard-state.ts';
import { titleOf } from '../../status/member-title.ts';
import type { Scrapes } from './alert-metrics.ts';

interface Span {
	readonly first: Scrape;
	readonly last: Scrape;
}

/** A kind of failure, with its gRPC status codes. */
interface Failures {
	readonly codes: ReadonlySet<string>;
	readonly verb: string;
	readonly causes: string;
}

/** Over a shorter window, rates and latencies are too noisy. Failed requests need no such window. */
const SPAN_MILLISECONDS_MIN = 10_000;
const FAILED_SHARE = 0.01;
/** Without this minimum, a single failure among five requests would raise an alert. */
const FAILED_CALLS_MIN = 3;
/** An alert about failures ends this long after the last one. A client whose requests time out fails once in about seven seconds. */
const FAILURE_AGE_MILLISECONDS_MAX = 10_000;
const SERVER_FAILURES: Failures = {
	codes: new Set(['Unknown', 'Internal', 'Unavailable', 'DataLoss', 'DeadlineExceeded']),
	verb: 'failing',
	causes: "a missing leader, a slow quorum, an overloaded member, or a client's short deadline",
};
/** A healthy member returns these too. A full store has its own alert. */
const REJECTIONS: Failures = {
	codes: new Set(['FailedPrecondition', 'ResourceExhausted']),
	verb: 'rejected',
	causes: "an exceeded quota, a tenant's limit, or a request to create something that exists",
};
const CALL_MILLISECONDS = 150;
/** Among fewer than a hundred observations, a single slow one would determine the p99. */
const SLOW_TOLERATED = 5;
/** These methods wait for long work on purpose. */
const LONG_METHODS: ReadonlySet<string> = new Set(['Defragment', 'Compact', 'Hash', 'HashKV']);
const FSYNC_MILLISECONDS = 500;
const COMMIT_MILLISECONDS = 250;
const BEHIND_SHARE = 0.5;
const FAILED_PROPOSALS_PER_SECOND = 5;
const GROWTH_SECONDS = 4 * 3_600;
const FRAGMENTED_BYTES = 100 * 2 ** 20;
const FRAGMENTED_SHARE = 0.5;
const ARCHIVE_LAG_SECONDS_MAX = 600;
/** Only writes have a latency breakdown. A Txn without writes has none either. */
const WRITES: ReadonlySet<string> = new Set(['Put', 'DeleteRange', 'Txn']);
const CPU_REMEDY = 'relieve the CPU first, because this member is short of it';
/** Stands in for a gRPC method, so that one rule covers both APIs. */
const V2_KEYS = '/v2/keys';
const IN_USE = 'etcd_mvcc_db_total_size_in_use_in_bytes';

/** `scrapes` are oldest first. */
export function metricAlerts(member: MemberRow, scrapes: readonly Scrape[]): readonly Alert[] {
	const span = spanOf(scrapes);
	if (span === null) {
		return [];
	}
	const rates = isLong(span)
		? [...disks(member, span), ...backgroundWrites(member, span), ...proposals(member, span), ...logArchive(member, span.last)]
		: [];
	return [...failedCalls(member, scrapes, SERVER_FAILURES), ...rates];
}

/** The most important kind comes first. */
export function metricNotices(members: readonly MemberRow[], scrapes: Scrapes): readonly Alert[] {
	const measured = members.flatMap((member) => {
		const own = scrapes.get(member.id) ?? [];
		const span = spanOf(own);
		return span !== null && isLong(span) ? [{ member, own, span, middle: own[Math.floor(own.length / 2)] ?? span.last }] : [];
	});
	return [
		...measured.flatMap(({ member, own }) => failedCalls(member, own, REJECTIONS)),
		...measured.flatMap(({ member, span }) => slowCalls(member, span)),
		...measured.flatMap(({ member, span, middle }) => growth(member, span, middle)),
		...members.flatMap(fragmented),
	];
}

/** True if any request has failed recently, even if too few have for an alert. */
export function hasFailedCalls(scrapes: readonly Scrape[], { codes }: Failures = SERVER_FAILURES): boolean {
	const now = scrapes.at(-1)?.at ?? 0;
	const first = scrapes.findLastIndex(({ at }) => now - at >= FAILURE_AGE_MILLISECONDS_MAX);
	const span = spanOf(scrapes.slice(Math.max(0, first)));
	return span !== null && [...requestsOf(span, codes).values()].some((calls) => calls > 0);
}

function spanOf(scrapes: readonly Scrape[]): Span | null {
	const [first, last] = [scrapes[0], scrapes.at(-1)];
	return first === undefined || last === undefined ? null : { first, last };
}

function isLong({ first, last }: Span): boolean {
	return last.at - first.at >= SPAN_MILLISECONDS_MIN;
}

/** Counts calls by `service/method`. Streams, locks and elections are left out, because they normally last until a deadline or a disconnect. */
function callsOf({ first, last }: Span, codes: ReadonlySet<string> | null = null): ReadonlyMap<string, number> {
	return increases(first, last, 'grpc_server_handled_total', ({ grpc_type, grpc_service = '', grpc_method, grpc_code = '' }) =>
		grpc_type === 'unary' && grpc_service.startsWith('etcdserverpb.') && (codes?.has(grpc_code) ?? true) ? `${grpc_service}/${grpc_method}` : null,
	);
}

/** Like `callsOf`, with the requests for v2 keys. Their failures have the status 5xx, and count as Unavailable. */
function requestsOf(span: Span, codes: ReadonlySet<string> | null = null): ReadonlyMap<string, number> {
	const isCounted = (outcome: string): boolean => codes === null || (outcome === 'failed' && codes.has('Unavailable'));
	const v2 = increases(span.first, span.last, 'quorate_v2_responses_total', ({ outcome = '' }) => (isCounted(outcome) ? V2_KEYS : null));
	return new Map([...callsOf(span, codes), ...v2]);
}

/** Raises one alert for all affected methods, because they usually have one cause. */
function failedCalls(member: MemberRow, scrapes: readonly Scrape[], failures: Failures): readonly Alert[] {
	const { codes, verb, causes } = failures;
	const span = spanOf(scrapes);
	if (span === null || !hasFailedCalls(scrapes, failures)) {
		return [];
	}
	const all = requestsOf(span);
	const failing = [...requestsOf(span, codes)]
		.map(([method, failed]) => ({ method, failed, share: failed / (all.get(method) ?? failed) }))
		.filter(({ failed, share }) => failed >= FAILED_CALLS_MIN && share > FAILED_SHARE);
	if (failing.length === 0) {
		return [];
	}
	const shares = failing.map(({ method, share }) => `${(100 * share).toFixed(1)} % of ${method}`);
	const isOnlyV2 = failing.every(({ method }) => method === V2_KEYS);
	return [
		{
			name: isOnlyV2 ? 'etcdHighNumberOfFailedHTTPRequests' : 'etcdHighNumberOfFailedGRPCRequests',
			severity: 'warning',
			member: member.id,
			what: `${isOnlyV2 ? 'v2' : 'gRPC'} requests are ${verb} on ${titleOf(member)}`,
			cause: `${shares.join(' and ')} requests failed. Typical causes are ${causes}.`,
			remedy: isOnlyV2
				? "read the cause in the clients' error responses, or in the member log"
				: "check the dashboard's Load view for the affected methods, and the member log for the cause",
		},
	];
}

function slowCalls(member: MemberRow, span: Span): readonly Alert[] {
	const slow = [...callsOf(span)].flatMap(([method, calls]) => {
		const [grpc_service = '', grpc_method = ''] = method.split('/');
		const which = { name: 'grpc_server_handling_seconds', labels: { grpc_service, grpc_method } };
		const p99 = LONG_METHODS.has(grpc_method) ? null : p99Above(CALL_MILLISECONDS, span, { ...which, count: calls });
		return p99 === null ? [] : [{ method, grpc_method, p99 }];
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
			cause: slow.map(({ method, p99 }) => `The p99 latency of ${method} is ${showMs(p99)} ms.`).join(' '),
			remedy: member.state?.isShortOfCpu ? CPU_REMEDY : slowCallRemedy(slowest.grpc_method),
		},
	];
}

interface Histogram {
	readonly name: string;
	readonly labels?: Readonly<Record<string, string>>;
	/** The number of observations in the span. */
	readonly count: number;
}

/** Returns the p99 if it exceeds the limit in more than SLOW_TOLERATED observations, and otherwise null. */
function p99Above(limitMs: number, { first, last }: Span, histogram: Histogram): number | null {
	const quantile = (share: number): number => quantileMs([first, last], histogram, share) ?? 0;
	return histogram.count > SLOW_TOLERATED && quantile(Math.min(0.99, 1 - SLOW_TOLERATED / histogram.count)) > limitMs ? quantile(0.99) : null;
}

function histogramOf(name: string, { first, last }: Span): Histogram {
	return { name, count: totalOf(last.samples, `${name}_count`) - totalOf(first.samples, `${name}_count`) };
}

function perSecond(counter: string, { first, last }: Span): number {
	return (MILLISECONDS_PER_SECOND * (totalOf(last.samples, counter) - totalOf(first.samples, counter))) / (last.at - first.at);
}

function slowCallRemedy(method: string): string {
	return WRITES.has(method)
		? 'check the latency breakdown of the slowest requests in the Load view'
		: 'check the keys and clients of the slowest requests in the Load view, and the utilization in the Threads view';
}

function disks(member: MemberRow, span: Span): readonly Alert[] {
	const found: Alert[] = [];
	const fsync = p99Above(FSYNC_MILLISECONDS, span, histogramOf('etcd_disk_wal_fsync_duration_seconds', span));
	if (fsync !== null) {
		found.push({
			name: 'etcdHighFsyncDurations',
			severity: 'warning',
			member: member.id,
			what: `High fsync latency on ${titleOf(member)}`,
			cause: `The p99 latency of WAL fsyncs is ${showMs(fsync)} ms.`,
			remedy: member.state?.isShortOfCpu ? CPU_REMEDY : 'check what else writes to that disk, or use a faster disk',
		});
	}
	const commit = p99Above(COMMIT_MILLISECONDS, span, histogramOf('etcd_disk_backend_commit_duration_seconds', span));
	if (commit !== null) {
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
			remedy: 'check the elections and the stages of a write in the Leader latency view',
		},
	];
}

/** The store must grow in both halves of the span, so that one burst of writes does not count. */
function growth({ state, ...member }: MemberRow, { first, last }: Span, middle: Scrape): readonly Alert[] {
	const quota = state?.quotaBytes ?? 0;
	const used = totalOf(last.samples, IN_USE);
	const rate = Math.min(perSecond(IN_USE, { first, last: middle }), perSecond(IN_USE, { first: middle, last }));
	if (quota <= 0 || middle === last || rate <= 0 || used + rate * GROWTH_SECONDS < quota) {
		return [];
	}
	const cause = `It is growing by ${showBytes(Math.round(rate))} per second. At this rate it will reach its quota within four hours.`;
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
			severity: 'warning',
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
