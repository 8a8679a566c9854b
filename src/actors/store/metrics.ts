/** The store actor's metrics. Those that also exist in etcd use etcd's names. */

import { MILLISECONDS_PER_SECOND } from '../../base/duration.ts';
import { BUCKETS, exponentialBounds, Histogram } from '../../base/histogram.ts';
import { counter, gauge, histogram, type Metric, OutcomeTimes, refusedSnapshots, type Sample } from '../../base/metric.ts';
import { COMMAND_KIND, type CommandKind } from '../../protocol/command.ts';
import type { Clock } from '../../protocol/interfaces/clock.ts';
import type { LeaseChange } from '../../state/lease/execute.ts';
import { KeyspaceCounts } from '../../state/mvcc/keyspace-counts.ts';
import type { CompressionTotals } from '../../state/mvcc/store-state.ts';
import type { Tenant } from '../../state/tenants/tenant.ts';
import { totalsOf } from '../../state/usage/folder-totals.ts';
import { largestFolders } from '../../state/usage/largest-folders.ts';
import type { SpaceMap } from '../../state/usage/space-map.ts';
import { StoreSpace } from '../../state/usage/store-space.ts';
import type { V2Counter, V2Stats } from '../../state/v2/stats.ts';
import type { LastComparison, StorePosition } from './corruption-checker.ts';

/** etcd's slow-apply threshold. etcd measures a single request against it; quorate measures a whole batch. */
const SLOW_APPLY_SECONDS = 0.1;

export interface StoreStats extends StorePosition {
	readonly authRevision: number;
	readonly compression: CompressionTotals;
	readonly unixMilliseconds: number;
	readonly isInstalling: boolean;
	/** Snapshots that were received completely but could not be installed. */
	readonly snapshotsRefused: number;
	readonly writeBackBehindSeconds: number;
	readonly leasesRenewed: number;
	/** Leases that this member's lessor tracks. */
	readonly leasesLive: number;
	readonly comparison: (Omit<LastComparison, 'ticksAgo'> & { readonly secondsAgo: number }) | null;
}

const HELP_SUFFIX = 'Each key counts only toward its longest reported prefix, so the series add up to the total.';
const BEHIND_HELP = "Time for which the store's background writes were behind their schedule. They then compete with the WAL for the disk.";
const DECODER = new TextDecoder();

export class StoreMeter {
	readonly space = new StoreSpace();
	readonly keyspace = new KeyspaceCounts(this.space);
	readonly swept = { dropped: 0 };
	readonly applies = new ApplyTimes();
	leasesExpired = 0;
	tenants: readonly Tenant[] = [];
	readonly #clock: Clock;
	readonly #applySeconds = new Histogram(BUCKETS.from100usTo52s);
	readonly #batchEntries = new Histogram(exponentialBounds(1, 2, 14));
	readonly #leaseTtl = new Histogram(exponentialBounds(1, 2, 24));
	readonly #pauses = new Histogram(exponentialBounds(1, 2, 13));
	readonly #sweeps = new Histogram(exponentialBounds(100, 2, 14));
	readonly #indexPauses = new Histogram(exponentialBounds(0.5, 2, 14));
	#sweepBegan: number | null = null;
	/** Clock time at which the last sweep (the deletion of compacted history) finished. Null if no sweep has finished since startup. */
	#sweptAt: number | null = null;
	#slowApplies = 0;
	#granted = 0;
	#revoked = 0;

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	now(): number {
		return this.#clock();
	}

	/** Records a batch that started at `began`. Returns its duration in seconds. */
	executed(began: number, entries: number, leaseChanges: readonly LeaseChange[]): number {
		const seconds = this.#clock() - began;
		this.#applySeconds.observe(seconds);
		this.#batchEntries.observe(entries);
		this.#slowApplies += seconds > SLOW_APPLY_SECONDS ? 1 : 0;
		for (const change of leaseChanges) {
			if (change.kind === 'granted') {
				this.#granted += 1;
				this.#leaseTtl.observe(change.ttl);
			} else if (change.kind === 'revoked') {
				this.#revoked += 1;
			}
		}
		return seconds;
	}

	/** Records one time slice of the sweep. `began` is the start time of the slice. */
	sweptSlice(began: number, isLast: boolean): void {
		const now = this.#clock();
		this.#sweepBegan ??= began;
		this.#pauses.observe((now - began) * MILLISECONDS_PER_SECOND);
		this.#indexPauses.observe((now - began) * MILLISECONDS_PER_SECOND);
		if (isLast) {
			this.#sweeps.observe((now - this.#sweepBegan) * MILLISECONDS_PER_SECOND);
			this.#sweepBegan = null;
			this.#sweptAt = now;
		}
	}

	metrics(stats: StoreStats, v2: V2Stats): readonly Metric[] {
		const parts = [
			this.#keyspaceMetrics(),
			this.#sweepMetrics(stats),
			this.#leaseMetrics(stats),
			comparisonMetrics(stats),
			compressionMetrics(stats.compression),
			this.#applyMetrics(stats),
			v2Metrics(v2),
			this.tenants.length === 0 ? [] : this.#tenantMetrics(),
			counter('quorate_disk_write_back_behind_seconds_total', BEHIND_HELP, stats.writeBackBehindSeconds),
		];
		return parts.flat();
	}

	#keyspaceMetrics(): readonly Metric[] {
		const { puts, putBytes, deletes, ranges, txns } = this.keyspace;
		// etcd 3.4 exports each of these counters under two names.
		const rows = [
			['put', 'Executed puts, including those in transactions.', puts],
			['delete', 'Executed range deletes, including those in transactions.', deletes],
			['txn', 'Executed transactions with more than one operation.', txns],
			['range', 'Ranges read on this member.', ranges],
		] as const;
		return [
			...rows.map(([name, help, value]) => counter(`etcd_mvcc_${name}_total`, help, value)),
			...rows.map(([name, help, value]) => counter(`etcd_debugging_mvcc_${name}_total`, `${help} Same as etcd_mvcc_${name}_total.`, value)),
			gauge('etcd_debugging_mvcc_keys_total', 'Number of keys. Rises after startup until the initial count completes.', this.space.map.folders.keys),
			gauge('etcd_debugging_mvcc_total_put_size_in_bytes', 'Total size of the keys and values written by puts.', putBytes),
		];
	}

	#tenantMetrics(): readonly Metric[] {
		const each = (what: 'keys' | 'bytes') =>
			this.tenants.map(({ name, prefix }) => ({ labels: { tenant: name }, value: this.space.watched.of(prefix)?.[what] ?? 0 }));
		return [
			gauge('quorate_tenant_keys', 'Number of keys, by tenant.', each('keys')),
			gauge('quorate_tenant_bytes', "Size of a tenant's keys and values, in bytes.", each('bytes')),
		];
	}

	#sweepMetrics({ unixMilliseconds }: StoreStats): readonly Metric[] {
		const ago = this.#sweptAt === null ? null : this.#clock() - this.#sweptAt;
		const prefix = 'etcd_debugging_mvcc_db_compaction';
		return [
			counter(`${prefix}_keys_total`, 'Key revisions deleted by compaction.', this.swept.dropped),
			histogram(`${prefix}_pause_duration_milliseconds`, 'Time for which one compaction step blocks the store thread.', this.#pauses),
			histogram(
				'etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds',
				'Same as etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds.',
				this.#indexPauses,
			),
			gauge(
				`${prefix}_last`,
				'Unix time at which the last compaction finished. 0 if none has run since startup.',
				ago === null ? 0 : Math.floor(unixMilliseconds / MILLISECONDS_PER_SECOND - ago),
			),
			histogram(`${prefix}_total_duration_milliseconds`, 'Total duration of a compaction, including pauses between its steps.', this.#sweeps),
		];
	}

	#leaseMetrics({ leasesRenewed, leasesLive }: StoreStats): readonly Metric[] {
		return [
			counter('etcd_debugging_lease_granted_total', 'Granted leases.', this.#granted),
			counter('etcd_debugging_lease_revoked_total', 'Revoked and expired leases.', this.#revoked),
			counter('etcd_debugging_lease_renewed_total', 'Lease renewals while this member was the leader.', leasesRenewed),
			gauge('quorate_leases', 'Number of leases. Always 0 on followers.', leasesLive),
			counter('etcd_debugging_server_lease_expired_total', 'Expired leases.', this.leasesExpired),
			histogram('etcd_debugging_lease_ttl_total', 'Time to live of granted leases, in seconds.', this.#leaseTtl),
		];
	}

	#applyMetrics({ applied, revision, compactRevision, authRevision, isInstalling, snapshotsRefused }: StoreStats): readonly Metric[] {
		return [
			this.applies.metric(),
			gauge('etcd_debugging_auth_revision', 'Current auth revision, which increases when users or roles change.', authRevision),
			gauge('etcd_server_proposals_applied_total', 'Index of the last applied Raft entry.', applied),
			gauge('etcd_debugging_mvcc_current_revision', 'Current revision of the store.', revision),
			gauge('etcd_debugging_mvcc_compact_revision', 'Revision of the last compaction, or -1 if there has been none.', compactRevision),
			gauge('etcd_server_snapshot_apply_in_progress_total', 'Snapshots being installed.', Number(isInstalling)),
			refusedSnapshots(snapshotsRefused),
			counter('etcd_server_slow_apply_total', 'Batches of committed entries that took more than 100 ms to apply.', this.#slowApplies),
			histogram('quorate_store_apply_seconds', 'Time to apply a batch of Raft entries to the store.', this.#applySeconds),
			histogram('quorate_store_batch_entries', 'Entries per applied batch.', this.#batchEntries),
		];
	}
}

/** Empty until this member has run a corruption check as leader. */
function comparisonMetrics({ comparison }: StoreStats): readonly Metric[] {
	if (comparison === null) {
		return [];
	}
	const { secondsAgo, equal, different, unknown } = comparison;
	const results = Object.entries({ equal, different, unknown }).map(([result, value]) => ({ labels: { result }, value }));
	return [
		gauge('quorate_store_comparison_age_seconds', 'Time since this leader last completed a corruption check.', secondsAgo),
		gauge('quorate_store_comparison_members', 'Members by hash result in the last corruption check: equal, different or unknown.', results),
	];
}

/** Commands whose `op` label in etcd differs from their name here. */
const OPS: Readonly<Record<string, string>> = {
	compact: 'Compaction',
	publish: 'ClusterMemberAttrSet',
	auth_token_assign: 'Authenticate',
};
const NAMES = new Map<CommandKind, string>(Object.entries(COMMAND_KIND).map(([name, kind]) => [kind, name]));
const newTimes = (): OutcomeTimes => new OutcomeTimes(BUCKETS.from100usTo52s);

/** Execution time by command kind. */
class ApplyTimes {
	readonly #times = new Map<CommandKind, OutcomeTimes>();

	observe(command: CommandKind, isSuccess: boolean, seconds: number): void {
		// etcd reports an expiry as a revocation, and a series must appear only once.
		const kind = command === COMMAND_KIND.lease_expire ? COMMAND_KIND.lease_revoke : command;
		this.#times.getOrInsertComputed(kind, newTimes).observe(isSuccess, seconds);
	}

	metric(): Metric {
		const byOp = [...this.#times].map(([kind, times]) => times.labelled(labelsOf(NAMES.get(kind) ?? '')));
		return histogram('etcd_server_apply_duration_seconds', 'Time to apply a command, by type, excluding the backend commit.', byOp.flat());
	}
}

function labelsOf(name: string): { readonly version: string; readonly op: string } {
	const op = OPS[name] ?? name.replace(/(?:^|_)([a-z])/g, (_, letter: string) => letter.toUpperCase());
	return { version: name.startsWith('v2') ? 'v2' : 'v3', op };
}

/** Each row holds a value of etcd's `action` label and the names of its success and failure counters. */
const ACTIONS: readonly (readonly [string, V2Counter, V2Counter])[] = [
	['set', 'setsSuccess', 'setsFail'],
	['create', 'createSuccess', 'createFail'],
	['update', 'updateSuccess', 'updateFail'],
	['delete', 'deleteSuccess', 'deleteFail'],
	['compareAndSwap', 'compareAndSwapSuccess', 'compareAndSwapFail'],
	['compareAndDelete', 'compareAndDeleteSuccess', 'compareAndDeleteFail'],
];

/** The v2 counters are replicated, so they are equal on every member. */
function v2Metrics(stats: V2Stats): readonly Metric[] {
	const rows = (read: (succeeded: number, failed: number) => number) =>
		ACTIONS.map(([action, succeeded, failed]) => ({ labels: { action }, value: read(stats[succeeded], stats[failed]) }));
	return [
		counter(
			'etcd_debugging_store_writes_total',
			'v2 writes, including failures.',
			rows((succeeded, failed) => succeeded + failed),
		),
		counter(
			'etcd_debugging_store_writes_failed_total',
			'Failed v2 writes.',
			rows((_, failed) => failed),
		),
		counter('etcd_debugging_store_expires_total', 'Expired v2 keys and directories.', stats.expireCount),
	];
}

function compressionMetrics({ compressedRecords, savedBytes }: CompressionTotals): readonly Metric[] {
	return [
		gauge('quorate_store_compressed_values', 'Stored key versions that are compressed. The store has data format 1 if this is 0.', compressedRecords),
		gauge('quorate_store_compression_saved_bytes', 'Bytes by which the stored values are smaller than the values that clients see.', savedBytes),
	];
}

/** Metrics for the largest key prefixes. The number of prefixes is capped. No samples are exported until all keys have been counted. */
export function prefixMetrics({ isComplete, folders }: SpaceMap, prefixesMax: number): readonly Metric[] {
	if (prefixesMax === 0) {
		return [];
	}
	const largest = isComplete ? largestFolders(totalsOf(folders.all), prefixesMax) : [];
	/** Different prefixes can decode to the same label if they are not valid UTF-8. Merge them, because Prometheus rejects duplicate samples. */
	const samples = (measure: 'keys' | 'bytes' | 'rate'): readonly Sample[] => {
		const values = new Map<string, number>();
		for (const share of largest) {
			const prefix = DECODER.decode(share.prefix);
			values.set(prefix, (values.get(prefix) ?? 0) + Math.max(0, share[measure]));
		}
		return [...values].map(([prefix, value]) => ({ labels: { prefix }, value }));
	};
	return [
		gauge('quorate_prefix_keys', `Keys by prefix. ${HELP_SUFFIX}`, samples('keys')),
		gauge('quorate_prefix_bytes', `Bytes of keys and values by prefix. ${HELP_SUFFIX}`, samples('bytes')),
		gauge('quorate_prefix_changes_per_second', `Puts and deletes per second by prefix, over the last 30 seconds. ${HELP_SUFFIX}`, samples('rate')),
	];
}
