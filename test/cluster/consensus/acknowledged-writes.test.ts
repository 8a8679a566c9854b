/**
 * The leader's local requests see a write that a follower has just acknowledged. Messages to the leader are delayed, so it learns of each commit well
 * after the follower. test/sim/acknowledged-writes.test.ts covers the other followers.
 */
// Placement: own
// Needs: gcc, linux
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AuthClient } from '../../support/clients/auth-client.ts';
import { startFaultyMembers } from '../../support/members/faulty-members.ts';

const TO_LEADER_MS = 100;
const KEY = Buffer.from('key');

async function post({ clientUrl }, path, body) {
	return (await fetch(clientUrl + path, { method: 'POST', body: JSON.stringify(body) })).text();
}

test("cluster: acknowledged writes: the leader's local requests see what a follower has acknowledged", async (t) => {
	const { cluster, nodes, end } = await startFaultyMembers({
		'v2-write-routing': 'forward',
		'heartbeat-interval': '500',
		'election-timeout': '5000',
	});
	t.after(end);
	const [leader, follower] = [await cluster.leader(), await cluster.follower()];
	const watcher = new AuthClient(leader.clientUrl);
	t.after(() => watcher.close());
	nodes.find(({ member }) => member === leader).relay.delayMilliseconds = TO_LEADER_MS;
	const put = (value) => follower.client.put('key', value);

	await t.test('a serializable get', async () => {
		await put('get');
		assert.equal(await leader.client.get('key', { serializable: true }), 'get');
	});

	await t.test('a txn with only a comparison', async () => {
		await put('txn');
		assert.equal((await leader.client.txn({ compare: [{ key: KEY, target: 3, value: Buffer.from('txn') }] })).succeeded, true);
	});

	await t.test('Status', async () => assert.equal(await put('status'), (await leader.client.status()).revision));

	await t.test('HashKV', async () => {
		const revision = await put('hash');
		assert.deepEqual(await leader.client.hashKv(revision), await follower.client.hashKv(revision));
	});

	await t.test('a snapshot', async () => {
		await put('in the snapshot');
		const lines = (await post(leader, '/v3/maintenance/snapshot', {})).trim().split('\n');
		assert.ok(Buffer.concat(lines.map((line) => Buffer.from(JSON.parse(line).result.blob, 'base64'))).includes('in the snapshot'));
	});

	await t.test('the lease list', async () => {
		await post(follower, '/v3/lease/grant', { ID: 77, TTL: 600 });
		assert.deepEqual(JSON.parse(await post(leader, '/v3/lease/leases', {})).leases, [{ ID: '77' }]);
	});

	await t.test('a watch from revision 0', async () => {
		const stream = watcher.watch(null);
		await put('before the watch');
		stream.create({ key: KEY });
		await stream.next();
		await put('after the watch');
		assert.equal(String((await stream.next()).events[0].kv.value), 'after the watch');
		stream.cancel();
	});

	await t.test('a progress notification', async () => {
		const stream = watcher.watch(null);
		stream.create({ key: Buffer.from('other'), start_revision: 1 });
		await stream.next();
		const revision = await put('progress');
		stream.send({ progress_request: {} });
		assert.equal(Number((await stream.next()).header.revision), revision);
		stream.cancel();
	});

	await t.test('a v2 get', async () => {
		await (await fetch(`${follower.clientUrl}/v2/keys/key?value=v2`, { method: 'PUT' })).text();
		assert.equal((await (await fetch(`${leader.clientUrl}/v2/keys/key`)).json()).node?.value, 'v2');
	});
});
