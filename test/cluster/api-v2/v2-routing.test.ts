/** Tests how followers handle v2 writes: they redirect the client to the leader or, if configured, forward the write. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from '../../support/eventually.ts';
import { useCluster, withCluster } from '../../support/members/cluster.ts';

function put(url: string, key = 'routed'): Promise<Response> {
	return fetch(`${url}/v2/keys/${key}`, { method: 'PUT', body: new URLSearchParams({ value: 'x' }), redirect: 'manual' });
}

const forwarding = useCluster(2, { flags: { 'v2-write-routing': 'forward', 'audit-log': 'stderr' } });

test('v2 routing: forward: a follower forwards a write and a quorum read', async () => {
	const follower = await forwarding().follower();
	assert.equal((await put(follower.clientUrl, 'sent-on')).status, 201);
	const read = await fetch(`${follower.clientUrl}/v2/keys/sent-on?quorum=true`, { redirect: 'manual' });
	assert.equal(read.status, 200);
	assert.match(await read.text(), /"value":"x"/);
});

test('v2 routing: forward: only the member that received the write records it in its audit log', async () => {
	const cluster = forwarding();
	const follower = await cluster.follower();
	const isWrite = (line: string): boolean => line.includes('PUT /v2/keys/routed');
	assert.equal((await put(follower.clientUrl)).status, 201);
	await eventually(() => follower.lines.some(isWrite), { what: 'the audit log entry' });
	// Any entry for the write on another member would precede the entry for this read.
	await Promise.all(cluster.members.map(({ clientUrl }) => fetch(`${clientUrl}/v2/keys/read?quorum=true`)));
	const hasRead = ({ lines }: (typeof cluster.members)[number]): boolean => lines.some((line) => line.includes('GET /v2/keys/read'));
	await eventually(() => cluster.members.every(hasRead), { what: 'the audit log entries of the reads' });
	const counts = cluster.members.map(({ lines }) => lines.filter(isWrite).length);
	assert.deepEqual(
		counts,
		cluster.members.map((member) => Number(member === follower)),
	);
});

test('v2 routing: redirect: a member without a quorum returns an error instead of a redirect', () =>
	withCluster(2, {}, async (cluster) => {
		const [leader, left] = [await cluster.leader(), await cluster.follower()];
		assert.equal((await put(left.clientUrl)).status, 307);
		await leader.kill();
		const refused = async (): Promise<Response | null> => {
			const response = await put(left.clientUrl);
			return response.status === 307 ? null : response;
		};
		const response = await eventually(refused, { what: 'the follower to notice that there is no leader' });
		assert.equal(response.status, 500);
		assert.equal(response.headers.get('location'), null);
		assert.deepEqual(await response.json(), { errorCode: 300, message: 'Raft Internal Error', cause: 'etcdserver: no leader', index: 0 });
	}));
