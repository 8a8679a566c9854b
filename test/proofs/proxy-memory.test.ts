/** A proxy and its member, each in 512 MiB, serve bulk readers with etcd's Go client. A light client of the same proxy has no error. Needs root. */
import assert from 'node:assert/strict';
import { after, before, type TestContext, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { BYSTANDER, BYSTANDER_DATA, describeBystander } from '../everyday/bystander.ts';
import { Clients, type Dataset, type Load, problemsOf, type Result } from '../everyday/clients.ts';
import { awaitEmptyPools } from '../everyday/pools.ts';
import { HALF_GIB, MEBIBYTE, Servers } from '../everyday/servers.ts';
import { eventually } from '../support/eventually.ts';
import { type ProxyOptions, startProxy } from '../support/members/proxies.ts';
import { Relay } from '../support/network/relay.ts';
import { MemoryGroup } from '../support/processes/memory-group.ts';

type Connect = (load: Load) => Promise<Clients>;

const VALUE_1_MB: Dataset = { prefix: 'value', keys: 1, valueBytes: 1_000_000 };
const LIST_4_MB: Dataset = { prefix: 'medium', keys: 400, valueBytes: 10_000 };
const LIST_40_MB: Dataset = { prefix: 'large', keys: 40, valueBytes: 1_000_000 };
/** Covers the 10 s after which a stalled client can be evicted, and one deadline of the bystander. */
const STALL_MS = 16_000;

const servers = new Servers('quorate');

before(() => servers.use(HALF_GIB));
after(() => servers.destroy());

async function complete(clients: Clients): Promise<Result> {
	const result = await clients.run();
	assert.equal(problemsOf(result), '');
	return result;
}

async function fill(connect: Connect, data: Dataset): Promise<void> {
	await complete(await connect({ operation: 'fill', data }));
}

/** Afterward, ends all clients, and checks that no memory stays reserved. */
async function withProxy(t: TestContext, options: Partial<ProxyOptions>, work: (connect: Connect) => Promise<void>): Promise<void> {
	const group = MemoryGroup.make('quorate-proxy', 512 * MEBIBYTE) ?? assert.fail('this test needs root, to create cgroups');
	const proxy = await startProxy({ endpoints: [servers.first.member.clientUrl], wrap: (command, args) => group.wrap(command, args), ...options });
	const end = new AbortController();
	void proxy.ended.then(() => end.abort(`the proxy exited, with ${group.killed} OOM kills: ${proxy.tail(3)}`));
	try {
		await work((load) => Clients.connect({ endpoints: [proxy.clientUrl], deadlineSeconds: 300, ...load }, end.signal));
		end.abort();
		assert.ok((await proxy.metric('quorate_memory_pool_limit_bytes')) > 0);
		await eventually(async () => (await proxy.metric('quorate_memory_pool_used_bytes\\{pool="output"\\}')) === 0, { what: 'an empty pool' });
		await awaitEmptyPools(servers);
	} finally {
		t.diagnostic(`peak memory of the proxy: ${Math.round(group.peakBytes / MEBIBYTE)} MiB`);
		await proxy.kill();
		await eventually(() => group.remove(), { what: 'the cgroup to be empty' });
	}
}

for (const [name, clients, flags] of [
	['on one connection', 1, {}],
	['on 400 connections', 400, {}],
	['in a namespace', 10, { namespace: 'team/' }],
] as const) {
	test(`proxy: memory: 400 concurrent lists of 4 MB complete ${name}`, (t) =>
		withProxy(t, { flags }, async (connect) => {
			await fill(connect, LIST_4_MB);
			const { completed } = await complete(await connect({ operation: 'list', data: LIST_4_MB, clients, calls: 400 / clients }));
			assert.equal(completed, 400);
		}));
}

for (const [pace, link] of [
	['slow', { bytesPerSecond: 500_000 }],
	['suspended', { pauseAfterBytes: 100_000, isSuspended: true }],
] as const) {
	for (const [name, load] of [
		['one client with 400 lists of 40 MB', { data: LIST_40_MB, clients: 1, calls: 400 }],
		['ten clients with 40 lists of 40 MB each', { data: LIST_40_MB, clients: 10, calls: 40 }],
		['ten clients with 400 gets of 1 MB each', { data: VALUE_1_MB, clients: 10, calls: 400 }],
	] as const) {
		test(`proxy: memory: ${pace} readers: a bystander has no error beside ${name}`, (t) =>
			withProxy(t, {}, async (connect) => {
				await fill(connect, load.data);
				await fill(connect, BYSTANDER_DATA);
				const readers = await connect({ operation: 'list', link, ...load });
				const bystander = await connect(BYSTANDER);
				// The readers are ended before they finish.
				readers.run().catch(() => null);
				const [result] = await Promise.all([bystander.run(), pause(STALL_MS).then(() => bystander.stop())]);
				t.diagnostic(describeBystander([result]));
				assert.equal(problemsOf(result), '');
			}));
	}
}

test('proxy: memory: a list of 40 MB completes with an RTT of 200 ms to the member', async (t) => {
	const relay = await Relay.open(servers.first.member.clientUrl);
	t.after(() => relay.close());
	await withProxy(t, { endpoints: [relay.url] }, async (connect) => {
		await fill(connect, LIST_40_MB);
		relay.delayMilliseconds = 200;
		const { seconds } = await complete(await connect({ operation: 'list', data: LIST_40_MB, rounds: 5 }));
		t.diagnostic(`median: ${seconds.toFixed(2)} s`);
	});
});

for (const megabytes of [10, 50]) {
	test(`proxy: memory: a watcher with prev_kv receives a deletion of ${megabytes} MB`, (t) =>
		withProxy(t, {}, async (connect) => {
			const data = { prefix: 'deleted', keys: 100 * megabytes, valueBytes: 10_000 };
			await fill((load) => connect({ ...load, endpoints: [servers.first.member.clientUrl] }), data);
			const watcher = await connect({ operation: 'watch', data, prevKv: true });
			await Promise.all([complete(watcher), connect({ operation: 'delete', data }).then(complete)]);
		}));
}
