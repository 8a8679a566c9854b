/** Options that turn off the store's periodic tasks. */
import type { MaintenanceOptions } from '../../../src/actors/store/maintenance.ts';

export const NO_MAINTENANCE: MaintenanceOptions = {
	compaction: { mode: 'off' },
	quota: { quotaBytes: -1, checkIntervalTicks: 10, freeBytes: () => null },
	corruption: { periodTicks: 0, compactionTicks: 0, firstTicks: 0, timeoutTicks: 0, rehashedBytesMax: 0 },
	v2Expiry: { intervalTicks: 5, now: () => 0 },
};
