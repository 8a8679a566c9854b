/** Tests watch streams and locks on a real cluster that loses its leader or its quorum, or whose follower catches up from a snapshot. */
// Placement: own
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Client, credentials } from '@grpc/grpc-js';
import { longFromNumber } from '../../../src/protocol/etcdpb/long-id.ts';
import { LockProgram } from '../../clients/lock-program.ts';
import { KvClient } from '../../support/clients/kv-client.ts';
import { WatchStreamClient } from '../../support/clients/watch-stream.ts';
import { eventually } from '../../support/eventually.ts';
import { fullTest } from '../../support/full-form.ts';
import { useCluster, withCluster } from '../../support/members/cluster.ts';
import { lastEntryOf, untilLogCompacted } from '../../support/members/log-start.ts';
import type { Member } from '../../support/members/member.ts';

const NO_LEADER = { status: 14, message: 'etcdserver: no leader' };
const FAST = { 'heartbeat-interval': '50', 'election-timeout': '500' };

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

function clientOf(member: Member): Client {
	return new Client(new URL(member.clientUrl).host, credentials.createInsecure(), {
		'grpc.use_local_subchannel_pool': 1,
		'grpc.initial_reconnect_backoff_ms': 100,
		'grpc.max_reconnect_backoff_ms': 200,
	});
}

/** Opens a watch on a prefix, and waits until it is created. */
async function watch(client: Client, prefix: string, headers: Readonly<Record<string, string>> = {}, startRevision = 0): Promise<WatchStreamClient> {
	const stream = new WatchStreamClient(client, headers);
	stream.create({ key: bytes(`${prefix}/`), range_end: bytes(`${prefix}0`), start_revision: longFromNumber(startRevision) });
	assert.equal((await stream.next()).created, true);
	return stream;
}

/** Returns the values of the next `count` events. */
async function values(stream: WatchStreamClient, count: number): Promise<readonly string[]> {
	const found: string[] = [];
	while (found.length < count) {
		const { events } = await stream.next();
		found.push(...events.map(({ kv }) => Buffer.from(kv?.value ?? []).toString()));
	}
	return found;
}

async function putAll(member: Member, prefix: string, from: number, to: number): Promise<void> {
	for (let i = from; i < to; i++) {
		await member.client.put(`${prefix}/${i % 5}`, String(i));
	}
}

const numbers = (count: number): string[] => Array.from({ length: count }, (_, i) => String(i));

const shared = useCluster(3, { flags: FAST });

test('cluster: lock: a client that waits on a follower gets the lock under the next leader', async () => {
	const cluster = shared();
	const follower = await cluster.follower();
	const calls = new LockProgram(follower);
	try {
		await calls.grant(1);
		await calls.grant(2);
		assert.match(await calls.lock('l', 1), /"l\/1"/);
		const waiting = calls.lock('l', 2);
		await calls.waitForQueueLength('l', 2);
		const leader = await cluster.leader();
		await leader.kill('SIGKILL');
		await cluster.leader();
		await eventually(async () => /^{/.test(await calls.unlock('l/1')), { what: 'the first lock to be released' });
		assert.match(await waiting, /"l\/2"/);
	} finally {
		calls.close();
	}
});

test('cluster: watch: on quorum loss, a stream that requires a leader is closed, and another continues without missing events', async () => {
	const cluster = shared();
	const follower = await cluster.follower();
	const client = clientOf(follower);
	try {
		const requiresLeader = await watch(client, 'w', { hasleader: 'true' });
		const ordinary = await watch(client, 'w');
		// The previous test may have left one member down.
		const others = cluster.awake.filter((member) => member !== follower);
		await Promise.all(others.map((member) => member.kill('SIGKILL')));
		assert.deepEqual(await requiresLeader.ended, NO_LEADER);
		assert.deepEqual(await new WatchStreamClient(client, { hasleader: 'true' }).ended, NO_LEADER);
		await Promise.all(others.map((member) => member.start()));
		await putAll(await cluster.leader(), 'w', 0, 10);
		assert.deepEqual(await values(ordinary, 10), numbers(10));
		ordinary.cancel();
	} finally {
		client.close();
	}
});

async function haveBothCallsArrived({ clientUrl }: Member): Promise<boolean> {
	const page = await (await fetch(`${clientUrl}/metrics`)).text();
	return page.match(/^grpc_server_started_total\{.*grpc_method="(Watch|Put)".*\} 1$/gm)?.length === 2;
}

test('cluster: watch: a watch and a put that require a leader wait for an election', async () => {
	const cluster = shared();
	// An earlier test may have left one member down.
	await Promise.all(cluster.members.filter((member) => !member.isRunning).map((member) => member.start()));
	const candidate = await cluster.follower();
	await candidate.stop();
	// The calls may wait for one election timeout.
	candidate.launch(['--election-timeout=20000']);
	await candidate.until('caught up', async () => (await candidate.client.get('e')) === null);
	const leader = await cluster.leader();
	const voter = cluster.members.find((member) => member !== leader && member !== candidate) as Member;
	const [client, writer] = [clientOf(candidate), new KvClient(candidate.clientUrl, null, { headers: { hasleader: 'true' } })];
	try {
		// The election cannot end before the voter resumes.
		voter.pause();
		await leader.kill('SIGKILL');
		await eventually(async () => (await candidate.client.status()).leader === '0', { what: 'an election' });
		const calls = Promise.all([watch(client, 'e', { hasleader: 'true' }, 1), writer.put('e/1', 'v', 60_000)]);
		const resumed = eventually(() => haveBothCallsArrived(candidate), { what: 'both calls' }).finally(() => voter.resume());
		const [[stream]] = await Promise.all([calls, resumed]);
		assert.deepEqual(await values(stream, 1), ['v']);
		stream.cancel();
	} finally {
		client.close();
		writer.close();
	}
});

fullTest('cluster: watch: a follower that catches up from a snapshot delivers all missed events to its watchers', async () => {
	await withCluster(3, { flags: { ...FAST, 'snapshot-count': '50', 'snapshot-catchup-entries': '10' } }, async (cluster) => {
		const follower = await cluster.follower();
		const leader = await cluster.leader();
		await putAll(leader, 's', 0, 20);
		const { revision } = await follower.client.range('s/');
		await follower.kill('SIGKILL');
		const lacked = await lastEntryOf(leader);
		await putAll(leader, 's', 20, 400);
		await untilLogCompacted(leader, lacked, () => leader.client.put('other', 'v'));
		const started = follower.start();
		// Watch as soon as the port is open, which may be before the snapshot has arrived.
		const client = clientOf(follower);
		try {
			const stream = await eventually(() => watch(client, 's', {}, revision + 1), { what: 'a watcher on the follower' });
			await started;
			await putAll(leader, 's', 400, 420);
			assert.deepEqual(await values(stream, 400), numbers(420).slice(20));
			assert.ok(
				follower.lines.some((line) => line.includes('"received a snapshot"')),
				'the follower was too far behind for the log',
			);
			stream.cancel();
		} finally {
			client.close();
		}
	});
});

/** Must be the last test that uses the shared cluster. */
test('cluster: watch: a stopping member ends its streams with "server stopped"', async () => {
	const member = await shared().follower();
	const client = clientOf(member);
	try {
		const stream = await watch(client, 'w');
		await member.stop();
		assert.deepEqual(await stream.ended, { status: 14, message: 'etcdserver: server stopped' });
	} finally {
		client.close();
	}
});
