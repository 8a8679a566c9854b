/**
 * Tests `quorate grpc-proxy` in front of one member: watch coalescing, the read cache, namespaces, and what clients see when the member or a proxy
 * goes down.
 */
// Needs: etcd, etcdctl
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { credentials, Client as GrpcClient } from '@grpc/grpc-js';
import { Client } from '../../../src/clients/library/node.ts';
import { mustEtcdctl } from '../../support/clients/etcdctl.ts';
import { quorateCtl } from '../../support/clients/quorate-ctl.ts';
import { type DecodedWatchResponse, WatchStreamClient } from '../../support/clients/watch-stream.ts';
import { eventually } from '../../support/eventually.ts';
import { type Member, startMember } from '../../support/members/member.ts';
import { type ProxyProcess, startEtcdProxy, startGateway, startProxy } from '../../support/members/proxies.ts';

const WATCHERS = 20;

let member: Member;
let proxy: ProxyProcess;
let direct: Client;
let client: Client;
let grpc: GrpcClient;

before(async () => {
	member = await startMember({ flags: { 'bcrypt-cost': '4' } });
	proxy = await startProxy({ endpoints: [member.clientUrl] });
	direct = new Client({ endpoints: [member.clientUrl] });
	client = new Client({ endpoints: [proxy.clientUrl] });
	grpc = new GrpcClient(proxy.address, credentials.createInsecure());
});

after(async () => {
	for (const each of [direct, client, grpc]) {
		each.close();
	}
	await Promise.all([proxy.kill(), member.kill()]);
	member.client.close();
});

const INVALID_TARGET = 'etcdserver: invalid downgrade target version';
const ADVICE = '3.6: no version is a valid target: to return to the previous release, restart each member with it (docs/how-to/upgrades.md)';

test("cluster: grpc-proxy: ctl shows an error's advice, from a member and on both paths through the proxy", async () => {
	// The proxy's first call goes through its channel, and opens the fast path.
	for (const url of [member.clientUrl, proxy.clientUrl, proxy.clientUrl]) {
		const { stderr } = await quorateCtl(url, ['downgrade', 'validate', '3.6']);
		assert.equal(stderr, `Error: ${INVALID_TARGET}: ${ADVICE}\n`);
	}
});

test("cluster: gateway: an error has etcd's exact text, and the advice is in its details", async () => {
	const response = await fetch(`${member.clientUrl}/v3/maintenance/downgrade`, { method: 'POST', body: '{"version":"3.6"}' });
	const details = [{ '@type': 'type.googleapis.com/google.rpc.LocalizedMessage', locale: 'en-US', message: ADVICE }];
	assert.deepEqual(await response.json(), { error: INVALID_TARGET, code: 3, message: INVALID_TARGET, details });
});

/** Reads responses until one has events, and returns them as `key revision` strings. */
async function nextEvents(stream: WatchStreamClient): Promise<readonly string[]> {
	for (;;) {
		const { events }: DecodedWatchResponse = await stream.next();
		if (events.length > 0) {
			return events.map(({ kv }) => `${Buffer.from(kv?.key ?? [])} ${kv?.mod_revision}`);
		}
	}
}

function watch(key: string, more: object = {}): WatchStreamClient {
	const stream = new WatchStreamClient(grpc);
	stream.create({ key: Buffer.from(key), ...more });
	return stream;
}

test('proxy: watches: identical and nested watches are coalesced into one watcher on the member', async () => {
	const first = await direct.put('w/a', '1');
	const wide = watch('w/', { range_end: Buffer.from('w0') });
	await wide.next();
	const within = Array.from({ length: WATCHERS }, (_, i) => watch('w/a', i % 2 === 0 ? {} : { start_revision: first.revision }));
	await Promise.all(within.map((stream) => stream.next()));
	// Watches that start at an old revision may use a separate upstream watcher until it has caught up.
	assert.ok((await proxy.metric('quorate_proxy_upstream_watchers')) <= 2);
	const { revision } = await direct.put('w/a', '2');
	const expected = `w/a ${revision}`;
	for (const [i, stream] of within.entries()) {
		const received = [...(await nextEvents(stream))];
		while (received.at(-1) !== expected) {
			received.push(...(await nextEvents(stream)));
		}
		assert.deepEqual(received, i % 2 === 0 ? [expected] : [`w/a ${first.revision}`, expected]);
		stream.cancel();
	}
	wide.cancel();
});

test('proxy: watches: resume without a gap after a member restart', async () => {
	const stream = watch('r/', { range_end: Buffer.from('r0') });
	await stream.next();
	const before = await direct.put('r/1', 'x');
	assert.deepEqual(await nextEvents(stream), [`r/1 ${before.revision}`]);
	await member.kill();
	await member.start();
	const after = await eventually(() => direct.put('r/2', 'x'), { what: 'the member to accept writes' });
	assert.deepEqual(await nextEvents(stream), [`r/2 ${after.revision}`]);
	stream.cancel();
});

test('proxy: watches: a progress request gets its response once the proxy has caught up', async () => {
	const stream = watch('p');
	await stream.next();
	const { revision } = await direct.put('other', 'x');
	stream.send({ progress_request: {} });
	const { watch_id: id, header } = await stream.next();
	assert.equal(String(id), '-1');
	assert.ok(Number(header?.revision) >= revision, `${header?.revision} is before ${revision}`);
	stream.cancel();
});

test('proxy: reads: serializable reads are served from the cache until the key changes', async () => {
	const read = async (): Promise<string> => (await client.get('c', { serializable: true }))?.text ?? '';
	await direct.put('c', '1');
	const hits = await proxy.metric('etcd_grpc_proxy_cache_hits_total');
	for (let i = 0; i < 4; i++) {
		assert.equal(await read(), '1');
	}
	assert.ok((await proxy.metric('etcd_grpc_proxy_cache_hits_total')) > hits, 'no read was served from the cache');
	await client.put('c', '2');
	assert.equal(await read(), '2', 'a client must read its own write');
	await Promise.all([read(), read()]);
	await direct.put('c', '3');
	await eventually(async () => (await read()) === '3', { what: 'the write of another client to be visible' });
});

test('proxy: namespace: keys, ranges, watches and locks stay within the prefix, also behind another proxy', async () => {
	const namespaced = await startProxy({ endpoints: [proxy.clientUrl], flags: { namespace: 'ns/' } });
	const inside = new Client({ endpoints: [namespaced.clientUrl] });
	const changes = await inside.watch({ prefix: 'k' });
	await inside.put('k1', 'v');
	await direct.put('outside', 'v');
	const lock = await inside.lock('l');
	const { entries } = await inside.list({ prefix: '' });
	assert.ok(
		entries.every(({ key }) => key === 'k1' || key.startsWith('l/')),
		entries.map(({ key }) => key).join(),
	);
	assert.equal((await direct.get('ns/k1'))?.text, 'v');
	assert.equal(await direct.count({ prefix: 'ns/l/' }), 1);
	for await (const { key } of changes) {
		assert.equal(key, 'k1');
		break;
	}
	await lock.release();
	inside.close();
	await namespaced.kill();
});

test("proxy: members: proxies that share a resolver prefix list each other, including etcd's proxy", async () => {
	const flags = { 'resolver-prefix': 'proxies', 'resolver-ttl': '60' };
	const endpoints = [member.clientUrl];
	const [own, etcdProxy] = await Promise.all([startProxy({ endpoints, flags }), startEtcdProxy({ endpoints, flags })]);
	const addresses = [own.address, etcdProxy.address].sort();
	for (const { clientUrl } of [own, etcdProxy]) {
		await eventually(
			async () => {
				const lines = (await mustEtcdctl([clientUrl], ['member', 'list'])).trim().split('\n');
				return (
					lines
						.map((line) => line.split(', ')[4])
						.sort()
						.join() === addresses.join()
				);
			},
			{ what: 'both proxies in the list' },
		);
	}
	await own.stop();
	assert.equal(await direct.count({ prefix: 'proxies/' }), 1, 'a proxy deregisters when it stops');
	await etcdProxy.kill();
});

test('proxy: users: the proxy rejects a watch that the member would reject', async () => {
	const ctl = (...args: string[]): Promise<string> => mustEtcdctl([member.clientUrl], args);
	for (const args of [
		'user add root:pw',
		'user grant-role root root',
		'user add u:pw',
		'role add r',
		'role grant-permission r read u/',
		'user grant-role u r',
	]) {
		await ctl(...args.split(' '));
	}
	await ctl('auth', 'enable');
	try {
		const anonymous = await watch('u/').next();
		assert.match(anonymous.cancel_reason, /user name is empty/);
		const user = new Client({ endpoints: [proxy.clientUrl], user: { name: 'u', password: 'pw' } });
		const changes = await user.watch('u/');
		await assert.rejects(user.watch('other'), /permission denied/);
		await ctl('--user=root:pw', 'put', 'u/', 'seen');
		for await (const { key } of changes) {
			assert.equal(key, 'u/');
			break;
		}
		user.close();
	} finally {
		await ctl('--user=root:pw', 'auth', 'disable');
	}
});

test('gateway: etcdctl reaches the member through it', async () => {
	const gateway = await startGateway({ endpoints: [member.clientUrl] });
	assert.equal(await mustEtcdctl([gateway.clientUrl], ['put', 'through', 'it']), 'OK\n');
	assert.equal((await gateway.stop()).code, 0);
});
