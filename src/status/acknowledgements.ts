/** Each follower's replication latency: the time from when the leader sends a batch of entries until the follower confirms its fsync. */
import { quantileMs, type Scrape, samplesOf } from '../base/text/metric-lines.ts';

export interface AckLatency {
	readonly p50: number;
	readonly p99: number;
}

/** Returns the quantiles by member ID. A member that acknowledged no batch between the scrapes is omitted. */
export function ackLatencies(scrapes: readonly Scrape[]): ReadonlyMap<string, AckLatency> {
	const found = new Map<string, AckLatency>();
	const newest = scrapes.at(-1);
	for (const [, { labels }] of newest === undefined ? [] : samplesOf(newest.samples, 'quorate_member_slot')) {
		const { slot, id } = labels;
		if (slot !== undefined && id !== undefined) {
			const which = { name: 'quorate_append_acknowledged_seconds', labels: { slot } };
			const [p50, p99] = [quantileMs(scrapes, which, 0.5), quantileMs(scrapes, which, 0.99)];
			if (p50 !== null && p99 !== null) {
				found.set(id, { p50, p99 });
			}
		}
	}
	return found;
}
