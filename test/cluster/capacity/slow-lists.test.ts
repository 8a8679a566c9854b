/** A client stops reading in the middle of a large response while the member does maintenance. The response must be right, or fail safely. */
// Tier: extended
// Placement: own
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, constants } from 'node:http2';
import { type TestContext, test } from 'node:test';
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { frame } from '../../support/clients/grpc-client.ts';
import { fetchMetrics, figure } from '../../support/clients/metrics-text.ts';
import { eventually } from '../../support/eventually.ts';
import { fillManyKeys, MANY_KEYS_RANGE, manyKey, manyValueHead } from '../../support/loads/many-keys.ts';
import { useCluster } from '../../support/members/cluster.ts';
import { lastEntryOf, untilLogCompacted } from '../../support/members/log-start.ts';
import { type Member, startMember } from '../../support/members/member.ts';

const MANY = { keys: 1_000, versions: 1, valueBytes: 4_000 };
const ALL = { key: Buffer.from(MANY_KEYS_RANGE.from), range_end: Buffer.from(MANY_KEYS_RANGE.end) };
const EXPECTED = Array.from({ length: MANY.keys }, (_, i) => `${manyKey(i)}=${manyValueHead(i, 1).padEnd(MANY.valueBytes, '.')}`).join();
const SNAPSHOT = '"received a snapshot"';
const LOST = '"lost a connection to a peer"';
const PREFIX_BYTES = 5;
/** Far less than the lifetime of a pinned revision. */
const MAINTENANCE_DEADLINE_MS = 30_000;

/** The method, the request, and where the response has the keys in ascending order. The deletion must come last. */
const READS = [
	['Range', ALL, ({ kvs }) => kvs],
	['Range', { ...ALL, sort_order: pb.RangeRequest.SortOrder.DESCEND }, ({ kvs }) => kvs.toReversed()],
	['Txn', { success: [{ request_range: ALL }] }, ({ responses }) => responses[0].response_range.kvs],
];
const WRITES = [
	['Txn', { success: [{ request_put: { key: Buffer.from('a') } }, { request_range: ALL }] }, ({ responses }) => responses[1].response_range.kvs],
	['DeleteRange', { ...ALL, prev_kv: true }, ({ prev_kvs }) => prev_kvs],
];

const cluster = useCluster(3, { flags: { 'snapshot-count': '50', 'snapshot-catchup-entries': '10' } });

/** Resolves when the response has begun. The returned function reads the rest, and reports the outcome. */
async function begin(t: TestContext, member: Member, [method, request, kvsOf], headers = {}): Promise<() => Promise<string>> {
	const session = connect(member.clientUrl).on('error', () => {});
	t.after(() => session.destroy());
	const stream = session.request({ ':method': 'POST', ':path': `/etcdserverpb.KV/${method}`, 'content-type': 'application/grpc', ...headers });
	let trailers = {};
	stream.on('trailers', (received) => {
		trailers = received;
	});
	stream.end(frame(pb[`${method}Request`].encode(request).finish()));
	await once(stream, 'readable');
	return async () => {
		const chunks = await stream.toArray().catch(() => []);
		// gRPC clients report this reset as UNAVAILABLE.
		if (stream.rstCode === constants.NGHTTP2_REFUSED_STREAM || trailers['grpc-status'] === '14') {
			return 'retryable';
		}
		if (trailers['grpc-status'] !== '0') {
			return decodeURIComponent(trailers['grpc-message']);
		}
		const kvs = kvsOf(pb[`${method}Response`].decode(Buffer.concat(chunks).subarray(PREFIX_BYTES)));
		return kvs.map(({ key, value }) => `${key}=${value}`).join() === EXPECTED ? 'right' : 'wrong';
	};
}

async function beginAll(t: TestContext, member: Member): Promise<() => Promise<string[]>> {
	await fillManyKeys(member.clientUrl, MANY);
	const calls = [];
	for (const each of [...READS, ...WRITES]) {
		calls.push(await begin(t, member, each));
	}
	return () => Promise.all(calls.map((finish) => finish()));
}

async function post(member: Member, path: string, body: object = {}, headers = {}) {
	const signal = AbortSignal.timeout(MAINTENANCE_DEADLINE_MS);
	const response = await fetch(`${member.clientUrl}/v3/${path}`, { method: 'POST', body: JSON.stringify(body), headers, signal });
	assert.equal(response.status, 200);
	return response.json();
}

async function compactAll({ client }: Member): Promise<void> {
	await client.compact(await client.put('a', ''), MAINTENANCE_DEADLINE_MS);
}

/** Pauses the follower until it needs a snapshot, and waits until it has installed that snapshot. */
async function installSnapshot(follower: Member, meanwhile: (leader: Member) => Promise<void>): Promise<void> {
	const countLines = ({ lines }: Member, text: string): number => lines.filter((line) => line.includes(text)).length;
	const leader = await cluster().leader();
	const [snapshots, lost] = [countLines(follower, SNAPSHOT), countLines(leader, LOST)];
	follower.pause();
	// Until the connection is dropped, the entries that the follower lacks just wait in its socket.
	await eventually(() => countLines(leader, LOST) > lost, { what: 'the connection to be dropped' });
	await meanwhile(leader);
	const write = () => Promise.all(Array.from({ length: 50 }, () => leader.client.put('a', '')));
	await write();
	await untilLogCompacted(leader, await lastEntryOf(leader), write);
	follower.resume();
	await cluster().assertEqualStores();
	assert.ok(countLines(follower, SNAPSHOT) > snapshots, 'the follower received no snapshot');
}

test('cluster: slow lists: compactions and a defragmentation end, the responses are right, and the history is deleted afterward', async (t) => {
	const member = await cluster().follower();
	const finish = await beginAll(t, member);
	await compactAll(member);
	await post(member, 'maintenance/defragment');
	await compactAll(member);
	assert.deepEqual(await finish(), Array(5).fill('right'));
	const usedBytes = async () => figure(await fetchMetrics(member.clientUrl), 'etcd_mvcc_db_total_size_in_use_in_bytes');
	await eventually(async () => (await usedBytes()) < (MANY.keys * MANY.valueBytes) / 4, { what: 'the sweep to finish' });
});

test('cluster: slow lists: the responses continue from a snapshot that has their revisions', async (t) => {
	const follower = await cluster().follower();
	const finish = await beginAll(t, follower);
	await installSnapshot(follower, async () => {});
	assert.deepEqual(await finish(), Array(5).fill('right'));
});

test('cluster: slow lists: after a compacted snapshot, reads fail as retryable and writes as executed', async (t) => {
	const follower = await cluster().follower();
	const finish = await beginAll(t, follower);
	await installSnapshot(follower, compactAll);
	const executed = 'etcdserver: the request was executed, but the key-values of its response are no longer available';
	assert.deepEqual(await finish(), [...READS.map(() => 'retryable'), ...WRITES.map(() => executed)]);
});

test('cluster: slow lists: an auth change ends only the response whose permission it revokes', async (t) => {
	const member = await startMember({ flags: { 'bcrypt-cost': '4' } });
	t.after(() => member.kill());
	await fillManyKeys(member.clientUrl, MANY);
	await post(member, 'auth/role/add', { name: 'root' });
	for (const name of ['root', 'other']) {
		await post(member, 'auth/user/add', { name, password: 'secret' });
		await post(member, 'auth/user/grant', { user: name, role: 'root' });
	}
	await post(member, 'auth/enable');
	const logIn = async (name: string) => ({ authorization: (await post(member, 'auth/authenticate', { name, password: 'secret' })).token });
	const root = await logIn('root');
	const calls = [await begin(t, member, READS[0], root), await begin(t, member, READS[0], await logIn('other'))];
	await post(member, 'auth/user/revoke', { name: 'other', role: 'root' }, root);
	assert.deepEqual(await Promise.all(calls.map((finish) => finish())), ['right', 'retryable']);
});

test('cluster: slow lists: an election with a large value returns its leader to a second campaign', async () => {
	const member = await cluster().leader();
	const { ID } = await post(member, 'lease/grant', { TTL: 600 });
	const request = { name: btoa('election'), lease: ID, value: btoa('v'.repeat(200_000)) };
	const { leader } = await post(member, 'election/campaign', request);
	assert.deepEqual((await post(member, 'election/campaign', request)).leader, leader);
});
