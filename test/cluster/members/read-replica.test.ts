/** Three voters and a read replica that joined with a token. The tests run in order, and the last ones stop voters and promote the replica. */
// Tier: extended
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { credentials, Client as GrpcClient } from '@grpc/grpc-js';
import { Client } from '../../../src/clients/library/node.ts';
import { ctlInProcess } from '../../clients/ctl/transcript.ts';
import { listMembers, mustEtcdctl, promoteLearner } from '../../support/clients/etcdctl.ts';
import { WatchStreamClient } from '../../support/clients/watch-stream.ts';
import { eventually } from '../../support/eventually.ts';
import { type Cluster, startCluster } from '../../support/members/cluster.ts';
import { type Member, quorateCommand } from '../../support/members/member.ts';
import { joiningMember } from '../../support/members/member-commands.ts';
import { run } from '../../support/processes/run.ts';

const LONG_TIMEOUTS = ['--dial-timeout=60s', '--command-timeout=60s'];

let cluster: Cluster;
let voters: readonly Member[];
let replica: Member;
let grpc: GrpcClient;

before(async () => {
	cluster = await startCluster(3, { flags: { 'bcrypt-cost': '4' } });
	voters = cluster.members;
	const addresses = await cluster.address('r1');
	const line = `member add r1 --join --read-replica --peer-urls ${addresses.peerUrl} --client-urls ${addresses.clientUrl}`;
	const printed = await mustCtl(await cluster.leader(), line);
	replica = joiningMember(addresses, / {2}quorate (--join .*)\n/.exec(printed)?.[1]?.split(' ') ?? []);
	await cluster.adopt(replica);
	grpc = new GrpcClient(new URL(replica.clientUrl).host, credentials.createInsecure());
});
after(() => {
	grpc?.close();
	return cluster.destroy();
});

function ctl({ clientUrl }: Member, line: string): ReturnType<typeof ctlInProcess> {
	return ctlInProcess(['--endpoints', clientUrl, ...LONG_TIMEOUTS, ...line.split(' ')], '');
}

async function mustCtl(member: Member, line: string): Promise<string> {
	const { code, stdout, stderr } = await ctl(member, line);
	assert.deepEqual([code, stderr], [0, ''], line);
	return stdout;
}

function etcdctl(line: string): Promise<string> {
	return mustEtcdctl([replica.clientUrl], [...LONG_TIMEOUTS, ...line.split(' ')]);
}

async function watch(key: string, headers: Readonly<Record<string, string>> = {}): Promise<WatchStreamClient> {
	const stream = new WatchStreamClient(grpc, headers);
	stream.create({ key: Buffer.from(key) });
	assert.ok((await stream.next()).created);
	return stream;
}

test('cluster: read replica: forwards writes and transactions', async () => {
	await etcdctl('put written a');
	assert.ok(await replica.client.putIfGreater('written', 'b'));
	assert.equal(await voters[0]?.client.get('written'), 'b');
});

test('cluster: read replica: a linearizable read returns a write that the replica missed', async () => {
	const leader = await cluster.leader();
	replica.pause();
	await leader.client.put('missed', 'new');
	const read = replica.client.get('missed');
	replica.resume();
	assert.equal(await read, 'new');
});

test('cluster: read replica: grants and renews leases', async () => {
	const [, id] = (await etcdctl('lease grant 600')).split(' ');
	assert.match(await etcdctl(`lease keep-alive --once ${id}`), /keepalived with TTL\(600\)/);
});

test('cluster: read replica: serves locks, elections, the JSON gateway and the v2 API', async () => {
	const post = async (path: string, body: object): Promise<Record<string, unknown>> => {
		const response = await fetch(`${replica.clientUrl}/v3/${path}`, { method: 'POST', body: JSON.stringify(body) });
		assert.equal(response.status, 200, path);
		return (await response.json()) as Record<string, unknown>;
	};
	const lease = (await post('lease/grant', { TTL: 600 }))['ID'];
	await post('lock/lock', { name: btoa('lock'), lease });
	await post('election/campaign', { name: btoa('election'), lease, value: btoa('r1') });
	assert.equal((await fetch(`${replica.clientUrl}/v2/keys/k?value=v`, { method: 'PUT' })).status, 201);
});

test('cluster: read replica: passes the health checks', async () => {
	for (const path of ['health', 'livez', 'readyz']) {
		assert.equal((await fetch(`${replica.clientUrl}/${path}`)).status, 200, path);
	}
});

test('cluster: read replica: the client library logs in, and permissions apply', async (t) => {
	for (const line of ['user add root:secret', 'role add root', 'user grant-role root root', 'user add guest:secret', 'auth enable']) {
		await mustCtl(replica, line);
	}
	t.after(() => mustCtl(replica, '--user root:secret auth disable'));
	const root = new Client({ endpoints: [replica.clientUrl], user: { name: 'root', password: 'secret' }, timeoutMs: 60_000 });
	t.after(() => root.close());
	await root.put('guarded', 'v');
	assert.match((await ctl(replica, '--user guest:secret get guarded')).stderr, /permission denied/);
});

test('cluster: read replica: tenant status counts its watchers', async (t) => {
	await mustCtl(replica, 'tenant set site --prefix /site/');
	const stream = await watch('/site/k');
	t.after(() => stream.cancel());
	assert.equal(JSON.parse(await mustCtl(await cluster.leader(), 'tenant status -w json'))[0].has.watches, 1);
});

test('cluster: read replica: a second one beyond --max-learners is rejected with the remedy', async () => {
	const { stderr } = await ctl(replica, `member add r2 --read-replica --peer-urls ${(await cluster.address('r2')).peerUrl}`);
	assert.match(stderr, /too many learner members in cluster: restart the members with a higher --max-learners/);
});

test('cluster: read replica: --join-as=voter is a configuration error', async () => {
	const { command, args } = quorateCommand(['--read-replica', '--join-as=voter', '--data-dir', `${replica.dataDir}-unused`]);
	assert.match((await run(command, args)).stderr, /--join-as: \\?"voter\\?" conflicts with --read-replica/);
});

test('cluster: read replica: a watcher misses nothing through a failover', async (t) => {
	const stream = await watch('failover');
	t.after(() => stream.cancel());
	const leader = await cluster.leader();
	const written = [await leader.client.put('failover', 'before')];
	await leader.kill();
	written.push(await (await cluster.leader()).client.put('failover', 'after'), await replica.client.put('failover', 'forwarded'));
	const seen: number[] = [];
	while (seen.length < written.length) {
		seen.push(...(await stream.next()).events.map(({ kv }) => Number(kv?.mod_revision)));
	}
	assert.deepEqual(seen, written);
});

test('cluster: read replica: member replace removes no voter if the replica uses up --max-learners', async () => {
	const stopped = voters.find((voter) => !voter.isRunning);
	assert.match((await ctl(replica, `member replace ${stopped?.name}`)).stderr, /no member was replaced: .*--max-learners=1 is reached/);
	assert.equal((await replica.client.memberList()).length, 4);
});

test('cluster: read replica: without a leader, it ends require-leader watches, is unhealthy and serves only serializable reads', async (t) => {
	const stream = await watch('written', { hasleader: 'true' });
	const leader = await cluster.leader();
	await leader.kill();
	t.after(() => Promise.all(voters.filter((voter) => !voter.isRunning).map((voter) => voter.start())));
	assert.equal((await stream.ended).message, 'etcdserver: no leader');
	assert.match(await (await fetch(`${replica.clientUrl}/health`)).text(), /RAFT NO LEADER/);
	await assert.rejects(replica.client.get('written', { deadlineMs: 300 }), /deadline exceeded/);
	assert.equal(await replica.client.get('written', { serializable: true }), 'b');
});

test('cluster: read replica: remains a learner until it is promoted manually', async () => {
	await eventually(async () => (await fetch(`${replica.clientUrl}/readyz`)).ok, { what: 'the replica to be ready' });
	const listed = (await listMembers(replica.clientUrl)).find(({ name }) => name === 'r1');
	assert.ok(listed?.learner);
	// A promotion is rejected until the restarted voters have been connected for a while.
	await promoteLearner(replica.clientUrl, listed.id);
	await replica.client.put('promoted', 'v');
});
