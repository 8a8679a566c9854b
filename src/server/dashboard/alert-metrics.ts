/** Keeps the recent values of the metrics from which alerts are derived. */
import { readSamples, type Scrape, withLatest } from '../../base/text/metric-lines.ts';

/** By member ID, oldest first. */
export type Scrapes = ReadonlyMap<string, readonly Scrape[]>;

/** Short, so that an alert ends soon after its cause. */
const WINDOW_MILLISECONDS = 20_000;
/** Other lines are not parsed, because that work would delay requests. */
const USED =
	/^(?:grpc_server_handled_total|grpc_server_handling_seconds_bucket|etcd_disk_|etcd_mvcc_|etcd_server_proposals_failed_|quorate_(?:disk|backup_log|certificate|v2)_)/;

/** `at` is from performance.now(), and `startedAt` is from the member's report. */
export function withScrape(before: readonly Scrape[], lines: readonly string[], at: number, startedAt = 0): readonly Scrape[] {
	const used = lines.filter((line) => USED.test(line));
	const recent = before.filter((scrape) => at - scrape.at < WINDOW_MILLISECONDS);
	return withLatest(recent, { at, startedAt, samples: readSamples(used) });
}
