/** Checks a promise of the classic guide on three quorate members: a v2 write works on any member, with curl -L and with etcdctl. */
// Tier: extended
// Needs: curl, etcdctl
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from '../support/eventually.ts';
import { type Cluster, useCluster } from '../support/members/cluster.ts';
import type { Member } from '../support/members/member.ts';
import { type RunResult, run } from '../support/processes/run.ts';

function curl(...args: readonly string[]): Promise<RunResult> {
	return run('curl', ['-s', '-i', ...args]);
}

/** Returns the followers, once each of them knows the leader's client URL. */
async function followersOf(cluster: Cluster): Promise<readonly Member[]> {
	const leader = await cluster.leader();
	const followers = cluster.members.filter((member) => member !== leader);
	for (const follower of followers) {
		const machines = async (): Promise<boolean> => (await (await fetch(`${follower.clientUrl}/v2/machines`)).text()).includes(leader.clientUrl);
		await eventually(machines, { what: `${follower.name} to know the leader's client URL` });
	}
	return followers;
}

const started = useCluster(3);

test('clients: v2 on three members: a follower redirects a write to the leader, and curl -L follows the redirect', async () => {
	const cluster = started();
	const followers = await followersOf(cluster);
	const leader = await cluster.leader();
	for (const follower of followers) {
		const url = `${follower.clientUrl}/v2/keys/from/${follower.name}`;
		const redirect = await curl('-XPUT', '-d', 'value=x', url);
		assert.match(redirect.stdout, /^HTTP\/1\.1 307 /);
		assert.ok(redirect.stdout.includes(`Location: ${leader.clientUrl}/v2/keys/from/${follower.name}\r\n`), redirect.stdout);
		const followed = await curl('-L', '-XPUT', '-d', 'value=hello', url);
		assert.match(followed.stdout, /HTTP\/1\.1 201 Created[\s\S]*"value":"hello"/);
		const read = await curl('-L', `${url}?quorum=true`);
		assert.match(read.stdout, /HTTP\/1\.1 200 OK[\s\S]*"value":"hello"/);
		const deleted = await curl('-L', '-XDELETE', url);
		assert.match(deleted.stdout, /HTTP\/1\.1 200 OK[\s\S]*"action":"delete"/);
	}
});

test('clients: v2 on three members: a write through a follower is immediately readable on that follower', async () => {
	const [follower] = await followersOf(started());
	assert.ok(follower !== undefined);
	const url = `${follower.clientUrl}/v2/keys/own`;
	for (let i = 0; i < 20; i++) {
		const both = await curl('-L', '-XPUT', '-d', `value=${i}`, url, '--next', '-s', url);
		assert.match(both.stdout, new RegExp(`"action":"get","node":\\{"key":"/own","value":"${i}"`));
	}
});

test('clients: v2 on three members: etcdctl writes through a follower, and every member reads it', async () => {
	const cluster = started();
	const [follower] = await followersOf(cluster);
	assert.ok(follower !== undefined);
	const env = { ETCDCTL_API: '2' };
	const set = await run('etcdctl', ['--no-sync', '--endpoints', follower.clientUrl, 'set', '/guide/message', 'Hello'], { env });
	assert.deepEqual([set.code, set.stdout, set.stderr], [0, 'Hello\n', '']);
	for (const member of cluster.members) {
		const get = await run('etcdctl', ['--no-sync', '--endpoints', member.clientUrl, 'get', '--quorum', '/guide/message'], { env });
		assert.deepEqual([get.code, get.stdout, get.stderr], [0, 'Hello\n', '']);
	}
});
