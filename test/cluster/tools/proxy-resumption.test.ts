/** The watches of etcd's Go client (etcdctl) continue through the proxy after faults, and receive each event once. */
// Tier: extended
// Needs: etcdctl
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { credentials, Client as GrpcClient } from '@grpc/grpc-js';
import { mustEtcdctl } from '../../support/clients/etcdctl.ts';
import { WatchStreamClient } from '../../support/clients/watch-stream.ts';
import { eventually } from '../../support/eventually.ts';
import { withCluster } from '../../support/members/cluster.ts';
import { type Member, startMember } from '../../support/members/member.ts';
import { type ProxyProcess, startProxy } from '../../support/members/proxies.ts';
import { Relay } from '../../support/network/relay.ts';
import { type Child, startProgram } from '../../support/processes/child-process.ts';

const OPTIONS = { timeout: 120_000 };
const ROOT = '--user=root:pw';
const TOKEN_SECONDS = 3;

async function memberFor(t: TestContext, flags: Readonly<Record<string, string>> = {}): Promise<Member> {
	const member = await startMember({ flags });
	t.after(() => {
		member.client.close();
		return member.kill();
	});
	return member;
}

async function proxyFor(t: TestContext, endpoints: readonly string[]): Promise<ProxyProcess> {
	const proxy = await startProxy({ endpoints });
	t.after(() => proxy.kill());
	return proxy;
}

async function relayFor(t: TestContext, url: string): Promise<Relay> {
	const relay = await Relay.open(url);
	t.after(() => relay.close());
	return relay;
}

/** Watches the key `a` from its first revision. Further commands use the same stream. */
function watch(t: TestContext, url: string, ...flags: readonly string[]): Child {
	const child = startProgram('etcdctl', ['--endpoints', url, '--dial-timeout=20s', ...flags, 'watch', '-i'], { ETCDCTL_API: '3' });
	t.after(() => child.process.kill());
	child.writeInput('watch --rev=1 a\n');
	return child;
}

/** Waits for the value `last` or a cancellation, and returns the values that consist of lowercase words. */
async function valuesOf(watcher: Child): Promise<readonly string[]> {
	await watcher.waitForOutput(/^last$|canceled.*\n/m);
	watcher.process.kill();
	const { output } = await watcher.ended;
	return output.split('\n').filter((line) => /^[a-z]{2,}$|canceled/.test(line));
}

/** Returns once the proxy has received all events and a progress notification from its member. */
async function syncProxy(proxy: ProxyProcess): Promise<void> {
	const client = new GrpcClient(proxy.address, credentials.createInsecure());
	const stream = new WatchStreamClient(client);
	stream.create({ key: Buffer.from('a') });
	await stream.next();
	stream.send({ progress_request: {} });
	await stream.next();
	stream.cancel();
	client.close();
}

test("proxy: watches: a watch that is created while the proxy's member hangs ends no watch of its stream", OPTIONS, (t) =>
	withCluster(3, {}, async (cluster) => {
		const [leader, follower] = [await cluster.leader(), await cluster.follower()];
		const proxy = await proxyFor(t, [follower.clientUrl, leader.clientUrl]);
		await leader.client.put('a', 'first');
		await leader.client.put('b', 'second');
		const watcher = watch(t, proxy.clientUrl);
		await watcher.waitForOutput(/first/);
		follower.pause();
		watcher.writeInput('watch --rev=1 b\n');
		await watcher.waitForOutput(/second|canceled/);
		await leader.client.put('a', 'last');
		assert.deepEqual(await valuesOf(watcher), ['first', 'second', 'last']);
	}),
);

test('proxy: watches: a client that requests progress while it lags gets no event twice after a reconnect', OPTIONS, async (t) => {
	const member = await memberFor(t);
	const proxy = await proxyFor(t, [member.clientUrl]);
	const relay = await relayFor(t, proxy.clientUrl);
	await member.client.put('a', 'first');
	const watcher = watch(t, relay.url);
	await watcher.waitForOutput(/first/);
	relay.holdResponses();
	for (let i = 0; i < 4; i++) {
		await member.client.put('a', '0'.repeat(1_000_000));
	}
	await syncProxy(proxy);
	const requests = (): Promise<number> => proxy.metric('grpc_server_msg_received_total\\{.*grpc_method="Watch".*\\}');
	const before = await requests();
	watcher.writeInput('progress\n');
	await eventually(async () => (await requests()) > before, { what: 'the progress request at the proxy' });
	await syncProxy(proxy);
	await member.client.put('a', 'second');
	// etcdctl 3.4 resumes at the notified revision instead of after it, so the value of that revision is not counted.
	await member.client.put('a', '0');
	relay.heal();
	await watcher.waitForOutput(/second/);
	await watcher.waitForOutput(/progress notify/);
	relay.reject(/^/);
	relay.heal();
	await member.client.put('a', 'last');
	assert.deepEqual(await valuesOf(watcher), ['first', 'second', 'last']);
});

for (const fault of ['a restart of the member', 'a reconnect after its token has expired'] as const) {
	test(`proxy: watches: the watch of a user with a password survives ${fault}`, OPTIONS, async (t) => {
		const isRestart = fault === 'a restart of the member';
		const member = await memberFor(t, { 'bcrypt-cost': '4', 'auth-token-ttl': isRestart ? '300' : String(TOKEN_SECONDS) });
		for (const command of ['put a first', 'user add root:pw', 'user grant-role root root', 'auth enable']) {
			await mustEtcdctl([member.clientUrl], command.split(' '));
		}
		const relay = await relayFor(t, member.clientUrl);
		const proxy = await proxyFor(t, [relay.url]);
		const watcher = watch(t, proxy.clientUrl, ROOT);
		await watcher.waitForOutput(/first/);
		if (isRestart) {
			await member.restart();
		} else {
			await pause(2_000 * TOKEN_SECONDS);
			relay.reject(/^/);
			relay.heal();
		}
		await mustEtcdctl([member.clientUrl], [ROOT, 'put', 'a', 'last']);
		assert.deepEqual(await valuesOf(watcher), ['first', 'last']);
	});
}
