/** Merges the client activity statistics that each API worker collects into totals for the member. */
import type { Activity } from '../../protocol/thread-messages.ts';
import { mergeCounts } from '../diagnostics/observed-methods.ts';
import { mergeSlowLists } from '../diagnostics/slow-calls.ts';

export function mergeActivity(workers: readonly Activity[]): Activity {
	return {
		slow: mergeSlowLists(workers.map(({ slow }) => slow)),
		requests: mergeCounts(workers.flatMap(({ requests }) => requests)),
		sampled: workers.flatMap(({ sampled }) => sampled),
		isV2Hidden: workers.some(({ isV2Hidden }) => isV2Hidden),
		traffic: {
			bytesPerSecond: workers.reduce((sum, { traffic }) => sum + traffic.bytesPerSecond, 0),
			busiestBytesPerSecond: Math.max(0, ...workers.map(({ traffic }) => traffic.busiestBytesPerSecond)),
		},
		overload: workers.flatMap(({ overload }) => overload ?? []).sort((a, b) => b.refuses - a.refuses)[0] ?? null,
		backups: workers.find(({ backups }) => backups !== null)?.backups ?? null,
		migrationLag: workers.find(({ migrationLag }) => migrationLag !== null)?.migrationLag ?? null,
	};
}
