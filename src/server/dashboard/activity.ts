/** Merges the client activity statistics that each API worker collects into totals for the member. */
import type { Activity } from '../../protocol/thread-messages.ts';
import { mergeSlowLists } from '../diagnostics/slow-calls.ts';

export function mergeActivity(workers: readonly Activity[]): Activity {
	const callers = new Map<string, number>();
	for (const [address, requests] of workers.flatMap((worker) => [...worker.callers])) {
		callers.set(address, (callers.get(address) ?? 0) + requests);
	}
	return {
		slow: mergeSlowLists(workers.map(({ slow }) => slow)),
		callers,
		traffic: {
			bytesPerSecond: workers.reduce((sum, { traffic }) => sum + traffic.bytesPerSecond, 0),
			busiestBytesPerSecond: Math.max(0, ...workers.map(({ traffic }) => traffic.busiestBytesPerSecond)),
		},
		prefixes: workers.flatMap(({ prefixes }) => prefixes),
		overload: workers.flatMap(({ overload }) => overload ?? []).sort((a, b) => b.refuses - a.refuses)[0] ?? null,
		backups: workers.find(({ backups }) => backups !== null)?.backups ?? null,
		migrationLag: workers.find(({ migrationLag }) => migrationLag !== null)?.migrationLag ?? null,
	};
}
