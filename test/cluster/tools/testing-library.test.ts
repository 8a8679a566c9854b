/** Tests the guarantees that `quorate/testing` gives to the test suites that use it. */
// Tier: extended
// Needs: linux
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { after, before, test } from 'node:test';
import { startCluster, type TestCluster } from '../../../src/clients/testing/cluster.ts';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { KvClient } from '../../support/clients/kv-client.ts';
import { LeaseClient } from '../../support/clients/lease-client.ts';
import { eventually } from '../../support/eventually.ts';
import { isFullForm } from '../../support/full-form.ts';

let cluster: TestCluster;
before(async () => {
	cluster = await startCluster({ members: 3 });
});
after(() => cluster.stop());

async function withClient<T>(endpoint: string, work: (client: KvClient) => Promise<T>): Promise<T> {
	const client = new KvClient(endpoint);
	try {
		return await work(client);
	} finally {
		client.close();
	}
}

test('cluster: testing library: a killed leader is replaced, and restarts with its data', { timeout: 60_000 }, async () => {
	const leader = await cluster.leader();
	await withClient(leader.endpoint, (client) => client.put('kept', 'yes'));
	await leader.kill();
	assert.equal(leader.state, 'stopped');
	assert.notEqual(await cluster.leader(), leader);
	await leader.restart();
	assert.equal(await withClient(leader.endpoint, (client) => client.get('kept')), 'yes');
});

test('cluster: testing library: a paused leader is replaced, and becomes a follower when it resumes', { timeout: 60_000 }, async () => {
	const leader = await cluster.leader();
	await leader.pause();
	const next = await cluster.leader();
	assert.notEqual(next, leader);
	await leader.resume();
	await eventually(async () => (await leader.leaderSeen()) === next.id, { what: 'the old leader to follow' });
});

test('cluster: testing library: a partitioned leader is replaced, and catches up after heal', { timeout: 60_000 }, async () => {
	const leader = await cluster.leader();
	await cluster.partition([leader]);
	const next = await cluster.leader();
	assert.notEqual(next, leader);
	await withClient(next.endpoint, (client) => client.put('missed', 'this'));
	await cluster.heal();
	await eventually(() => withClient(leader.endpoint, (client) => client.get('missed')).catch(() => null), { what: 'the missed write' });
});

test('cluster: testing library: a ten-minute lease expires when the clock advances by ten minutes', { timeout: 60_000 }, async (t) => {
	const leases = new LeaseClient((await cluster.leader()).endpoint);
	t.after(() => leases.close());
	const { id } = await leases.grant(0n, 600);
	assert.ok((await leases.timeToLive(id)).ttl > 500);
	await cluster.advanceClock(601_000);
	await eventually(async () => (await leases.timeToLive(id)).ttl === -1, { what: 'the lease to expire' });
});

test('cluster: testing library: invalid options are rejected with the violated rule', async () => {
	await assert.rejects(startCluster({ members: 0 }), /members must be an integer from 1 to 9, got 0/);
	await assert.rejects(startCluster({ flags: { name: 'x' } }), /flags must not include name, which startCluster sets itself/);
	await assert.rejects(startCluster({ flags: { 'no-such-flag': '1' } }), /exited with code 2.*no-such-flag/s);
});

const CLUSTERS = Number(process.env['CLUSTERS'] ?? 1);
const MEMBERS = isFullForm ? 3 : 1;

test('cluster: testing library: consecutive clusters leave no process, port or file behind', { timeout: CLUSTERS * 60_000 }, async () => {
	const directory = makeTempDirectory('many');
	const times: number[] = [];
	for (let count = 0; count < CLUSTERS; count++) {
		const began = performance.now();
		const each = await startCluster({ members: MEMBERS, directory });
		times.push(performance.now() - began);
		const pids = each.members.map(({ pid }) => pid);
		await each.stop();
		assert.deepEqual(
			pids.filter((pid) => existsSync(`/proc/${pid}`)),
			[],
		);
		assert.deepEqual(readdirSync(directory), []);
		for (const endpoint of each.endpoints) {
			await assert.rejects(fetch(endpoint), ({ cause }: Error) => /ECONNREFUSED/.test(String(cause)));
		}
	}
	times.sort((a, b) => a - b);
	console.log(`figure: ${CLUSTERS} clusters of ${MEMBERS}, ready after ${times[CLUSTERS >> 1]?.toFixed(0)} ms at the median`);
});

/** A test that dies while one of its members is paused. */
const DYING = `
import { startCluster } from 'DIST/src/clients/testing/cluster.js';
const { members } = await startCluster({ directory: process.argv[1] });
await members[0].pause();
console.log(members[0].pid);
setInterval(() => {}, 1000);
`;

test('cluster: testing library: a test that is killed leaves no process and no data', { timeout: 60_000 }, async () => {
	const directory = makeTempDirectory('dying');
	const script = DYING.replace('DIST', new URL('../../../dist', import.meta.url).href);
	const dying = spawn(process.execPath, ['--input-type=module', '-e', script, directory], { stdio: ['ignore', 'pipe', 'inherit'] });
	const [line] = (await once(createInterface({ input: dying.stdout }), 'line')) as [string];
	assert.ok(existsSync(`/proc/${line}`), `process ${line}`);
	dying.kill('SIGKILL');
	await eventually(() => !existsSync(`/proc/${line}`) && readdirSync(directory).length === 0, {
		what: 'the member to exit and its data to be removed',
	});
});
