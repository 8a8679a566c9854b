/** `quorate bench` during faults, and with unusual topologies. With QUORATE_TEST_SERVER=etcd, it runs against etcd. */
// Needs: etcd, etcdctl
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { initialClusterOf, mustEtcdctl } from '../../support/clients/etcdctl.ts';
import { resultOf, rowAt, runBench, startBench } from '../../support/clients/quorate-bench.ts';
import { eventually } from '../../support/eventually.ts';
import { type Cluster, withCluster } from '../../support/members/cluster.ts';
import type { Member } from '../../support/members/member.ts';
import { startEtcdProxy, startProxy } from '../../support/members/proxies.ts';
import { freePort } from '../../support/network/free-ports.ts';

type Flags = Readonly<Record<string, string>>;

const LIGHT = ['--rate=5', '--prefix=/app/'];
const SHORT = [...LIGHT, '--duration=2s'];
const MIB = 2 ** 20;

async function keysAt({ client }: Member) {
	return (await eventually(() => client.range('/', { rangeEnd: '0' }), { what: 'the keys' })).kvs;
}

async function fill({ client }: Member, bytes: number): Promise<void> {
	for (let i = 0; (await client.sizes()).dbSizeInUse < bytes; i++) {
		await client.put(`filler${i}`, crypto.getRandomValues(Buffer.alloc(65_536)).toString('base64').repeat(4));
	}
}

/** After `work`, the cluster must have exactly the keys that it had before. */
function harmless(title: string, { size = 3, flags = {} }: { size?: number; flags?: Flags }, work: (cluster: Cluster) => Promise<void>): void {
	test(`bench: ${title}`, () =>
		withCluster(size, { flags: { 'election-timeout': '1000', ...flags } }, async (cluster) => {
			await (await cluster.leader()).client.put('/app/config', 'mine');
			const before = await keysAt(await cluster.leader());
			await work(cluster);
			assert.deepEqual(await keysAt(await cluster.leader()), before);
		}));
}

harmless('Ctrl-C prints what was measured', {}, async ({ members }) => {
	const bench = startBench(members[0].clientUrl, [...LIGHT, '--duration=5m']);
	await bench.measuring();
	bench.signal('SIGINT');
	assert.match(resultOf(await bench.ended, 5).notes[0], /interrupted/);
});

harmless('after SIGKILL, the keys expire', { size: 1 }, async ({ members: [member] }) => {
	const bench = startBench(member.clientUrl, [...LIGHT, '--duration=5m']);
	await bench.measuring();
	bench.signal('SIGKILL');
	await bench.ended;
	assert.equal((await keysAt(member)).length, 2);
	await eventually(async () => (await keysAt(member)).length === 1, { what: 'the lease to expire', everyMs: 500 });
});

harmless('a generator that is suspended reports that it fell behind', { size: 1 }, async ({ members: [member] }) => {
	const bench = startBench(member.clientUrl, [...LIGHT, '--duration=5s']);
	await bench.measuring();
	bench.signal('SIGSTOP');
	await new Promise((resolve) => setTimeout(resolve, 1_000));
	bench.signal('SIGCONT');
	const result = resultOf(await bench.ended, 3);
	assert.match(result.notes.join('\n'), /this machine fell behind/);
	assert.ok((rowAt(result, member.name, 'put').max ?? 0) >= 600, 'the latency must count from the scheduled start');
});

harmless('a dead member is reported, and the others are measured', {}, async (cluster) => {
	const dead = await cluster.follower();
	await dead.kill();
	const { notes, steps } = resultOf(await runBench(`${dead.clientUrl},${cluster.awake[0].clientUrl}`, SHORT), 3);
	assert.match(notes[0], new RegExp(`^${dead.name} was not measured: .*ECONNREFUSED`));
	assert.equal(steps[0]?.rows.filter(({ max }) => max !== null).length, 10);
});

harmless('a member that freezes has unanswered requests', {}, async (cluster) => {
	const [leader, frozen] = [await cluster.leader(), await cluster.follower()];
	const bench = startBench(frozen.clientUrl, [...LIGHT, '--duration=5s', '--command-timeout=3s']);
	await bench.measuring();
	frozen.pause();
	const result = resultOf(await bench.ended, 3);
	const { unanswered, p50 } = rowAt(result, frozen.name, 'put');
	assert.ok(unanswered > 0 && p50 === null && rowAt(result, leader.name, 'put').max !== null);
});

harmless('a killed leader is reported with its successor', {}, async (cluster) => {
	const leader = await cluster.leader();
	const bench = startBench(leader.clientUrl, [...LIGHT, '--duration=10s']);
	await bench.measuring();
	await leader.kill();
	const outcome = await bench.ended;
	console.log(outcome.stdout);
	const result = resultOf(outcome, 3);
	assert.match(outcome.stdout, new RegExp(`The leader changed from ${leader.name} to ${(await cluster.leader()).name}`));
	assert.deepEqual([rowAt(result, leader.name, 'put').p50, result.breakdown], [null, null]);
});

harmless('without a quorum, nothing is written', {}, async (cluster) => {
	const [first, ...others] = cluster.members;
	await Promise.all(others.map((member) => member.kill()));
	const { code, stderr } = await runBench(first.clientUrl, [...SHORT, '--command-timeout=3s']);
	assert.match(stderr, /^Error: cannot create a lease, so nothing was written/m);
	assert.equal(code, 1);
	await Promise.all(others.map((member) => member.start()));
});

harmless('the loss of the lease ends the run', { size: 1 }, async ({ members: [{ clientUrl }] }) => {
	const bench = startBench(clientUrl, [...LIGHT, '--duration=5m']);
	await bench.measuring();
	const [, id] = (await mustEtcdctl([clientUrl], ['lease', 'list'])).split('\n');
	await mustEtcdctl([clientUrl], ['lease', 'revoke', id]);
	assert.match(resultOf(await bench.ended, 1).notes[0], /its lease expired or was revoked/);
});

harmless('a nearly full quota gets no write', { size: 1, flags: { 'quota-backend-bytes': `${32 * MIB}` } }, async ({ members: [member] }) => {
	await fill(member, 29 * MIB);
	const { revision } = await member.client.status();
	const { code, stderr } = await runBench(member.clientUrl, SHORT);
	assert.match(stderr, /^Error: nothing was written, because .* more than 90 % full/m);
	assert.deepEqual([code, (await member.client.status()).revision, await member.client.errors()], [1, revision, []]);
});

harmless(
	'a store that was nearly full is measured once its quota has free space',
	{ size: 1, flags: { 'quota-backend-bytes': `${16 * MIB}` } },
	async ({ members: [member] }) => {
		const etcdctl = (...args: readonly string[]) => mustEtcdctl([member.clientUrl], args);
		await fill(member, 14.5 * MIB);
		await etcdctl('del', '--prefix', 'filler');
		await etcdctl('compact', '--physical', `${(await member.client.status()).revision}`);
		if (process.env['QUORATE_TEST_SERVER'] === 'etcd') {
			await etcdctl('defrag');
		}
		await eventually(async () => (await member.client.sizes()).dbSizeInUse < MIB, { what: 'the freed pages' });
		assert.equal(resultOf(await runBench(member.clientUrl, SHORT)).steps.length, 1);
	},
);

harmless('without measured renewals, the keys outlive the TTL of their lease', { size: 1 }, async ({ members: [member] }) => {
	const { steps } = resultOf(await runBench(member.clientUrl, [...LIGHT, '--requests=list', '--list-keys=3', '--duration=35s']));
	assert.deepEqual(
		steps[0]?.rows.map(({ request, firstError }) => [request, firstError]),
		[['list', null]],
	);
});

harmless(
	'the steps end before their history exceeds 5 % of the quota',
	{ size: 1, flags: { 'quota-backend-bytes': `${64 * MIB}` } },
	async ({ members: [member] }) => {
		const before = (await member.client.sizes()).dbSizeInUse;
		const { steps, notes } = resultOf(await runBench(member.clientUrl, [...SHORT, '--step-until=10s', '--value-size=8KiB']));
		assert.deepEqual(
			steps.map(({ rate }) => rate),
			[5, 10, 20, 40],
		);
		assert.match(notes[0], /All steps met .* its limit is 3.2 MiB/);
		assert.ok((await member.client.sizes()).dbSizeInUse - before <= 0.05 * 64 * MIB);
	},
);

harmless('the steps end at the first one that misses the limit', { size: 1 }, async ({ members: [member] }) => {
	const bench = startBench(member.clientUrl, [...LIGHT, '--duration=5m', '--rate=1', '--step-until=1s', '--command-timeout=2s']);
	await bench.measuring();
	member.pause();
	const { steps, notes } = resultOf(await bench.ended, 3);
	member.resume();
	assert.equal(steps.length, 1);
	assert.match(notes[0], /^The first step missed the p99 limit of 1s\./);
	await eventually(async () => (await keysAt(member)).length === 1, { what: 'the lease to end', everyMs: 500 });
});

harmless('two runs at once do not disturb each other', { size: 1 }, async ({ members: [{ clientUrl }] }) => {
	const [short, long] = await Promise.all([runBench(clientUrl, SHORT), runBench(clientUrl, [...LIGHT, '--duration=6s'])]);
	assert.notEqual(resultOf(short).prefix, resultOf(long).prefix);
});

harmless('a learner is measured with the requests that it serves', { size: 1 }, async (cluster) => {
	const [voter] = cluster.members;
	const addresses = await cluster.address('learner');
	const added = await mustEtcdctl([voter.clientUrl], ['member', 'add', 'learner', '--learner', `--peer-urls=${addresses.peerUrl}`]);
	assert.match(resultOf(await runBench(voter.clientUrl, SHORT), 3).notes[0], /was not measured: it has not started/);
	await cluster.join(addresses, initialClusterOf(added));
	await eventually(async () => (await voter.client.memberList()).every(({ name }) => name !== ''), { what: "the learner's name" });
	const { members, steps } = resultOf(await runBench(voter.clientUrl, SHORT));
	assert.equal(members[1]?.role, 'learner');
	assert.deepEqual(
		steps[0]?.rows.filter(({ member }) => member === members[1]?.id).map(({ request }) => request),
		['serializableGet'],
	);
});

harmless('through a gRPC proxy, a result names the URL that was measured', { size: 1 }, async ({ members: [member] }) => {
	for (const start of [startProxy, startEtcdProxy]) {
		const proxy = await start({ endpoints: [member.clientUrl.replace('http://', '')] });
		const { members, notes } = resultOf(await runBench(proxy.clientUrl, SHORT).finally(() => proxy.kill()));
		assert.equal(members[0]?.url, notes.join().includes('is a proxy') ? proxy.clientUrl : member.clientUrl);
	}
});

harmless("a proxy is not labeled as the leader, and only etcd's gets no renewals", { size: 1 }, async ({ members: [member] }) => {
	for (const start of [startProxy, startEtcdProxy]) {
		const proxy = await start({
			endpoints: [member.clientUrl.replace('http://', '')],
			flags: { 'advertise-client-url': `127.0.0.1:${await freePort()}` },
		});
		const { members, steps, notes } = resultOf(await runBench(proxy.clientUrl, SHORT).finally(() => proxy.kill()));
		const isEtcd = start === startEtcdProxy;
		assert.equal(members[0]?.role, 'proxy');
		assert.equal(
			steps[0]?.rows.some(({ request }) => request === 'renew'),
			!isEtcd,
		);
		assert.equal(/Not measured at .*: lease renewal \(etcd's gRPC proxy/.test(notes.join()), isEtcd);
	}
});

harmless(
	'without Status, MemberList and metrics, it measures the endpoint and reports what is unknown',
	{ size: 1 },
	async ({ members: [member] }) => {
		const upstream = connect(member.clientUrl);
		const filter = createServer().on('sessionError', () => {});
		filter.on('stream', (stream, headers) => {
			stream.on('error', () => {});
			if (/Status|MemberList/.test(headers[':path'] ?? '')) {
				stream.respond(
					{ 'content-type': 'application/grpc', 'grpc-status': 7, 'grpc-message': 'etcdserver: permission denied' },
					{ endStream: true },
				);
				return;
			}
			const call = upstream.request(headers).on('error', () => {});
			call.on('response', (response) => stream.destroyed || stream.respond(response, { waitForTrailers: true }));
			stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': 0 }));
			stream.pipe(call).pipe(stream);
		});
		await once(filter.listen(0, '127.0.0.1'), 'listening');
		const outcome = await runBench(`127.0.0.1:${(filter.address() as AddressInfo).port}`, SHORT);
		filter.close();
		upstream.destroy();
		const { members, steps, product, breakdown, notes } = resultOf(outcome);
		assert.deepEqual([members[0]?.role, steps[0]?.rows.length, product, breakdown], ['member', 5, 'unknown', null]);
		assert.match(notes.join('\n'), /Only --endpoints were measured.*permission denied.*\nThe size of the store could not be read/);
	},
);

test('bench: an advertised URL that is dead or leads to another cluster gets no write, and the endpoint is measured', () =>
	withCluster(1, {}, async ({ members: [other] }) => {
		const flags = { 'advertise-client-urls': `http://127.0.0.1:${await freePort()},${other.clientUrl}` };
		const { revision } = await other.client.status();
		await withCluster(1, { flags }, async ({ members: [member] }) => {
			const { members, notes } = resultOf(await runBench(member.clientUrl, SHORT));
			assert.equal(members[0]?.url, member.clientUrl);
			assert.match(notes[0], /may be a proxy: .*another member responds at/);
		});
		assert.equal((await other.client.status()).revision, revision);
	}));
