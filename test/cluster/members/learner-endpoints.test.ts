/** The first endpoint is a learner, as it can be while a machine is replaced. Every client must fail over to the voter. */
// Tier: extended
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Client } from '../../../src/clients/library/node.ts';
import { Client as WebClient } from '../../../src/clients/library/web.ts';
import { ctlInProcess } from '../../clients/ctl/transcript.ts';
import { initialClusterOf, mustEtcdctl } from '../../support/clients/etcdctl.ts';
import { eventually } from '../../support/eventually.ts';
import { type Cluster, startCluster } from '../../support/members/cluster.ts';
import { type Member, quorateCommand } from '../../support/members/member.ts';
import { startProxy } from '../../support/members/proxies.ts';
import { ServerProcess } from '../../support/processes/server-process.ts';

const LONG_TIMEOUTS = ['--dial-timeout=60s', '--command-timeout=60s'];

let cluster: Cluster;
let voter: Member;
let endpoints: readonly string[];

before(async () => {
	cluster = await startCluster(1, { flags: { 'max-learners': '2' } });
	voter = await cluster.leader();
	const m2 = await cluster.address('m2');
	const added = await mustEtcdctl([voter.clientUrl], ['member', 'add', 'm2', '--learner', '--peer-urls', m2.peerUrl]);
	endpoints = [(await cluster.join(m2, initialClusterOf(added))).clientUrl, voter.clientUrl];
	await voter.client.put('k', 'v');
});
after(() => cluster.destroy());

async function ctl(line: string): Promise<string> {
	const { code, stdout, stderr } = await ctlInProcess(['--endpoints', endpoints.join(), ...LONG_TIMEOUTS, ...line.split(' ')], '');
	assert.deepEqual([code, stderr], [0, ''], line);
	return stdout;
}

test('cluster: learner first: ctl works with unary calls and streams', async () => {
	for (const line of ['put a b', 'get k', 'get k --stream', 'member list', 'tail k --from=1 --count=1', 'diff --from=1', 'du', 'tenant status']) {
		await ctl(line);
	}
	await ctl(`lease keep-alive --once ${(await ctl('lease grant 600')).split(' ')[1]}`);
});

test("cluster: learner first: etcd 3.4's client reads from the voter", async () => {
	// Each run starts with the endpoint that connects first.
	for (let i = 0; i < 10; i++) {
		assert.equal(await mustEtcdctl(endpoints, [...LONG_TIMEOUTS, 'get', 'k']), 'k\nv\n');
	}
});

for (const [name, Library] of [
	['Node', Client],
	['browsers', WebClient],
] as const) {
	test(`cluster: learner first: the library for ${name} writes and watches`, async (t) => {
		// The client starts with a random endpoint. Force it to pick the first.
		t.mock.method(Math, 'random', () => 0);
		const [writer, watcher] = [new Library({ endpoints, timeoutMs: 60_000 }), new Library({ endpoints, timeoutMs: 60_000 })];
		t.after(() => [writer, watcher].map((client) => client.close()));
		const watch = await watcher.watch(name);
		const { revision } = await writer.put(name, 'v');
		assert.equal((await watch[Symbol.asyncIterator]().next()).value?.revision, revision);
	});
}

test('cluster: learner first: the proxy forwards writes and streams', async (t) => {
	const proxy = await startProxy({ endpoints });
	t.after(() => proxy.kill());
	const through = (...args: string[]): Promise<string> => mustEtcdctl([proxy.clientUrl], [...LONG_TIMEOUTS, ...args]);
	await through('snapshot', 'save', `${voter.dataDir}.db`);
	for (let i = 0; i < 4; i++) {
		await through('put', 'p', String(i));
	}
	assert.match(await through('lock', 'l', 'echo', 'held'), /held/);
});

test('cluster: learner first: a mirror reads from and writes to the voter', async (t) => {
	await voter.client.put('/from/a', '1');
	const args = ['mirror', '--endpoints', endpoints.join(), '--prefix=/from/', '--dest-prefix=/to/', endpoints.join()];
	const mirror = new ServerProcess({
		name: 'mirror',
		...quorateCommand(args, 'launcher'),
		env: {},
		isReady: (line) => line.startsWith('following'),
	});
	t.after(() => mirror.kill());
	await mirror.start();
	await voter.client.put('/from/b', '2');
	await eventually(async () => (await voter.client.get('/to/b')) === '2', { what: 'the change at the destination' });
});

test('cluster: learner first: a member can be added', async () => {
	await ctl(`member add m3 --learner --peer-urls ${(await cluster.address('m3')).peerUrl}`);
});
