/** A burst of large writes waits for memory and for Raft, and no write is refused. */
// Tier: extended
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:http2';
import { test } from 'node:test';
import { withCluster } from '../../support/members/cluster.ts';
import { startMember } from '../../support/members/member.ts';
import { freePorts } from '../../support/network/free-ports.ts';

const VALUE = 'x'.repeat(1_000_000);
const DEADLINE_MS = 120_000;
/** Together they exceed the default of --lane-bytes-max, and the queue of a peer link. */
const PUTS = 150;

test('cluster: write bursts: a follower with a very large input pool completes every put', () =>
	withCluster(3, { flags: { 'memory-budget': String(2 ** 33) } }, async (cluster) => {
		const { client } = await cluster.follower();
		await Promise.all(Array.from({ length: PUTS }, (_, i) => client.put(`burst/${i}`, VALUE, DEADLINE_MS)));
		assert.equal((await client.range('burst/', { rangeEnd: 'burst0', countOnly: true, deadlineMs: DEADLINE_MS })).count, PUTS);
	}));

test('cluster: write bursts: JSON puts over HTTP/2 complete with a small input pool and a small --lane-bytes-max', async (t) => {
	const url = `https://127.0.0.1:${(await freePorts(1))[0]}`;
	const limits = { 'memory-budget': String(2 ** 26), 'lane-bytes-max': String(2 ** 21) };
	const member = await startMember({ flags: { 'listen-client-http-urls': url, 'auto-tls': 'true', ...limits } });
	const session = connect(url, { rejectUnauthorized: false, maxSessionMemory: 1_000 }).setMaxListeners(0);
	t.after(() => {
		session.destroy();
		member.client.close();
		return member.kill();
	});
	const body = JSON.stringify({ key: 'aw==', value: VALUE });
	const put = async (_: unknown, i: number): Promise<number> => {
		const stream = session.request({ ':method': 'POST', ':path': '/v3/kv/put', ...(i % 2 === 0 ? { 'content-length': body.length } : {}) });
		return (await once(stream.end(body).resume(), 'response'))[0][':status'];
	};
	assert.deepEqual(await Promise.all(Array.from({ length: 40 }, put)), Array(40).fill(200));
});
