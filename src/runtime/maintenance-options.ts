/** Derives the store's maintenance options from the configuration, converting durations to ticks. */
import type { AutoCompactorOptions } from '../actors/store/auto-compactor.ts';
import type { MaintenanceOptions } from '../actors/store/maintenance.ts';
import { MILLISECONDS_PER_HOUR, ticksOf } from '../base/duration.ts';
import { hashTimeoutMilliseconds, STORE_WHOLE_CHECK_BYTES_MAX } from '../base/limits.ts';
import type { Config } from '../config/config.ts';

type Configured = Pick<Config, 'autoCompaction' | 'quotaBackendBytes' | 'corruptCheckTime' | 'compactHashCheckTime' | 'heartbeatInterval'>;

/** etcd's interval between compactions in revision mode. */
const REVISION_INTERVAL_MILLISECONDS = 300_000;
const QUOTA_CHECK_MILLISECONDS = 1_000;
const FIRST_CORRUPTION_CHECK_MILLISECONDS = 10_000;
/** etcd's interval between checks for expired v2 nodes. */
const V2_EXPIRY_MILLISECONDS = 500;

/** `freeBytes` returns the disk space available to the store. */
export function maintenanceOptions(config: Configured, freeBytes: () => number | null): MaintenanceOptions {
	const ticks = ticksOf(config.heartbeatInterval);
	return {
		compaction: compactionOptions(config, ticks),
		quota: { quotaBytes: config.quotaBackendBytes, checkIntervalTicks: ticks(QUOTA_CHECK_MILLISECONDS), freeBytes },
		corruption: {
			periodTicks: ticks(config.corruptCheckTime),
			compactionTicks: ticks(config.compactHashCheckTime),
			firstTicks: ticks(FIRST_CORRUPTION_CHECK_MILLISECONDS),
			// The leader hashes first, and then the other members.
			timeoutTicks: ticks(2 * hashTimeoutMilliseconds(config.quotaBackendBytes)),
			rehashedBytesMax: STORE_WHOLE_CHECK_BYTES_MAX,
		},
		v2Expiry: { intervalTicks: ticks(V2_EXPIRY_MILLISECONDS), now: Date.now },
	};
}

function compactionOptions({ autoCompaction }: Configured, ticks: (milliseconds: number) => number): AutoCompactorOptions {
	switch (autoCompaction.mode) {
		case 'off':
			return autoCompaction;
		case 'periodic': {
			const { periodMs } = autoCompaction;
			return { mode: 'periodic', periodTicks: ticks(periodMs), intervalTicks: ticks(Math.min(periodMs, MILLISECONDS_PER_HOUR)) };
		}
		case 'revision':
			return { ...autoCompaction, intervalTicks: ticks(REVISION_INTERVAL_MILLISECONDS) };
	}
}
