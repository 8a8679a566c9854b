/** Checks the source over HTTP for v2 data, which is not migrated, for clients that still watch it, and for a nearly full quota. */
import type { SourceClient } from './source.ts';

/** In these versions, a NOSPACE alarm replaces the effect of a CORRUPT alarm. A rejected put can still raise it. */
const BEFORE_3_6 = /^etcd_server_version\{server_version="3\.[45]\./m;
const QUOTA_MARGIN_BYTES = 16 * 2 ** 20;
const ADVICE = 'v2 data is not moved; use quorate migrate start --discard-v2 to accept that';

/** Returns an obstacle if the source has, or may have, v2 keys. A source that does not serve the v2 API has none that a client could read. */
export async function v2Obstacles(source: SourceClient, endpoints: readonly string[]): Promise<readonly string[]> {
	for (const page of await Promise.all(endpoints.map((endpoint) => source.page(endpoint, '/v2/keys/')))) {
		if (page?.status === 401 || page?.status === 403) {
			return [`etcd serves the v2 API, but does not allow its keys to be listed: ${ADVICE}`];
		}
		if (page?.status === 200 && page.text.includes('"nodes":[{')) {
			return [`etcd has v2 keys: ${ADVICE}`];
		}
	}
	return [];
}

/** `sourceWatchers` does not count the driver's own stream. Members whose metrics cannot be read are left out. */
export async function surveyMetrics(
	source: SourceClient,
	endpoints: readonly string[],
): Promise<{ readonly sourceWatchers: number; readonly obstacles: readonly string[] }> {
	const pages = await Promise.all(endpoints.map(async (endpoint) => ({ endpoint, text: (await source.page(endpoint, '/metrics'))?.text ?? '' })));
	let sourceWatchers = 0;
	const obstacles: string[] = [];
	for (const { endpoint, text } of pages) {
		const metric = (name: string): number => Number(new RegExp(`^${name} (\\S+)$`, 'm').exec(text)?.[1]) || 0;
		sourceWatchers += Math.max(0, metric('etcd_debugging_mvcc_watch_stream_total') - Number(source.options.endpoints.includes(endpoint)));
		const quota = metric('etcd_server_quota_backend_bytes');
		if (BEFORE_3_6.test(text) && quota > 0 && metric('etcd_mvcc_db_total_size_in_bytes') > quota - QUOTA_MARGIN_BYTES) {
			obstacles.push(
				`etcd at ${endpoint} is within 16 MiB of its quota, and a NOSPACE alarm would lift the fence: defragment it, or raise its quota`,
			);
		}
	}
	return { sourceWatchers, obstacles };
}
