/** Checks the source over HTTP for v2 data, which is not migrated, and for clients that still watch it. */
import type { SourceClient } from './source.ts';

const WATCH_STREAMS = /^etcd_debugging_mvcc_watch_stream_total (\S+)$/m;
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

/** Does not count the driver's own stream, or the streams of members whose metrics cannot be read. */
export async function countWatchStreams(source: SourceClient, endpoints: readonly string[]): Promise<number> {
	const counts = await Promise.all(
		endpoints.map(async (endpoint) => {
			const streams = Number(WATCH_STREAMS.exec((await source.page(endpoint, '/metrics'))?.text ?? '')?.[1] ?? 0);
			return Math.max(0, streams - Number(source.options.endpoints.includes(endpoint))) || 0;
		}),
	);
	return counts.reduce((sum, count) => sum + count, 0);
}
