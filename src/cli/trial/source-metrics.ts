/** Extracts what a trial uses from a member's /metrics page. A figure is null if the member does not report it. */
import { MILLISECONDS_PER_SECOND } from '../../base/duration.ts';
import { meanOf, quantileMs, readSamples, type Samples, samplesOf, totalOf } from '../../base/text/metric-lines.ts';

/** These cover the time since the member started. */
export interface Conditions {
	readonly uptimeSeconds: number | null;
	readonly fsyncMeanMilliseconds: number | null;
	readonly fsyncP99Milliseconds: number | null;
	readonly commitP99Milliseconds: number | null;
	/** Without the first leader. */
	readonly leaderChanges: number | null;
	/** A lower bound of the RTT to the most distant peer. */
	readonly peerRttMilliseconds: number | null;
}

export interface SourceMetrics {
	/** quorate's status has the version of etcd's API, so only the metrics distinguish the two. */
	readonly product: 'etcd' | 'quorate';
	/**
	 * Go's heap and stacks, which are nearly all of etcd's anonymous memory. The resident size would add the cached pages of the database, and
	 * go_memstats_sys_bytes would add tables that the runtime reserves but hardly touches.
	 */
	readonly memoryBytes: number | null;
	readonly quotaBytes: number | null;
	readonly compactRevision: number | null;
	readonly conditions: Conditions;
}

const FSYNC = 'etcd_disk_wal_fsync_duration_seconds';
const COMMIT = 'etcd_disk_backend_commit_duration_seconds';
const RTT = 'etcd_network_peer_round_trip_time_seconds';
/** About five minutes. etcd records a moving average, which is wrong for the first minutes after a start. */
const RTT_SAMPLES_MIN = 20;

/** `now` is in Unix milliseconds. */
export function readSourceMetrics(page: string, now: number): SourceMetrics {
	const samples = readSamples(page.split('\n'));
	const read = (name: string): number => totalOf(samples, name);
	const sinceStart = [readSamples([]), samples].map((each) => ({ at: 0, samples: each }));
	const [startSeconds, leaders] = [read('process_start_time_seconds'), read('etcd_server_leader_changes_seen_total')];
	return {
		product: /^quorate_/m.test(page) ? 'quorate' : 'etcd',
		memoryBytes: read('go_memstats_heap_sys_bytes') - read('go_memstats_heap_released_bytes') + read('go_memstats_stack_sys_bytes') || null,
		quotaBytes: read('etcd_server_quota_backend_bytes') || null,
		compactRevision: read('etcd_debugging_mvcc_compact_revision') || null,
		conditions: {
			uptimeSeconds: startSeconds === 0 ? null : Math.max(0, now / MILLISECONDS_PER_SECOND - startSeconds),
			fsyncMeanMilliseconds: meanOf(sinceStart, FSYNC),
			fsyncP99Milliseconds: quantileMs(sinceStart, { name: FSYNC }, 0.99),
			commitP99Milliseconds: quantileMs(sinceStart, { name: COMMIT }, 0.99),
			leaderChanges: leaders === 0 ? null : leaders - 1,
			peerRttMilliseconds: peerRttOf(samples),
		},
	};
}

/**
 * Half of etcd's probes open a new connection, and so include its handshakes. This therefore finds the bucket of each peer's lower quartile. Each
 * bucket starts at half of its upper bound.
 */
function peerRttOf(samples: Samples): number | null {
	const buckets = samplesOf(samples, `${RTT}_bucket`).map(([, bucket]) => bucket);
	const bounds = samplesOf(samples, `${RTT}_count`).flatMap(([, peer]) => {
		const quartile = buckets.find(({ labels, value }) => labels['To'] === peer.labels['To'] && value >= peer.value / 4);
		const seconds = Number(quartile?.labels['le']) / 2;
		return peer.value >= RTT_SAMPLES_MIN && Number.isFinite(seconds) ? [seconds * MILLISECONDS_PER_SECOND] : [];
	});
	return bounds.length === 0 ? null : Math.max(...bounds);
}
