/**
 * Tests graceful shutdown of real processes. On SIGTERM or SIGINT, a member transfers leadership, responds to pending requests, and loses no write.
 */
// Tier: extended
// Placement: own
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { constants } from 'node:os';
import { test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { etcdserverpb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { frame as grpcFrame, RpcError } from '../../support/clients/grpc-client.ts';
import { ACK, block, END_HEADERS, END_STREAM, frame, PREFACE, TYPE } from '../../support/clients/h2-bytes.ts';
import { KvClient } from '../../support/clients/kv-client.ts';
import { eventually } from '../../support/eventually.ts';
import { fullTest, isFullForm } from '../../support/full-form.ts';
import { PutWorkload } from '../../support/loads/put-workload.ts';
import { type Cluster, useCluster, withCluster } from '../../support/members/cluster.ts';
import { type Member, startMember } from '../../support/members/member.ts';
import type { Ended } from '../../support/processes/server-process.ts';

const STOP_MS_MAX = 5_000;
const WRITERS = 32;
const UNAVAILABLE = 14;
/** Longer than a shutdown may take, so that a put without a response is detected. */
const PUT_DEADLINE_MS = 20_000;
const PUTS = isFullForm ? 300 : 100;
/** The payload of the ping that follows a member's first GOAWAY frame. */
const GOAWAY_PING = Buffer.from('goodbye!');
const LINK_DELAY_MS = 100;

const shared = useCluster(3);

/** Sends sequential puts until one fails, and returns its error. */
async function putUntilRefused(client: KvClient, writer: number): Promise<unknown> {
	for (let i = 0; ; i++) {
		try {
			await client.put(`until/${writer}/${i}`, 'v', PUT_DEADLINE_MS);
		} catch (error) {
			return error;
		}
	}
}

/** Returns the roles that a member has logged since log line `line`. */
function rolesSince(member: Member, line: number): readonly string[] {
	return member.lines.slice(line).flatMap((text) => /"msg":"became (\w+)"/.exec(text)?.[1] ?? []);
}

test('cluster: shutdown: on SIGTERM a loaded leader transfers leadership, exits with 0 within 5 s, and loses no acknowledged put', async () => {
	const cluster = shared();
	const workload = new PutWorkload({ endpoints: cluster.members.map((member) => member.clientUrl), writers: WRITERS, valueBytes: 64 });
	workload.start();
	await workload.progress(PUTS);
	const leader = await cluster.leader();
	const others = cluster.members.filter((member) => member !== leader);
	const before = others.map((member) => member.lines.length);
	const signaledAt = performance.now();
	const { code } = await leader.stop();
	const took = Math.round(performance.now() - signaledAt);
	console.log(`figure: ${leader.name} stopped in ${took} ms`);
	assert.deepEqual([code, took <= STOP_MS_MAX], [0, true], `${took} ms`);
	await workload.progress(PUTS);
	// An election after a timeout starts with a pre-vote. A leadership transfer skips it.
	const roles = others.flatMap((member, i) => rolesSince(member, before[i] ?? 0));
	assert.deepEqual([roles.includes('leader'), roles.includes('pre_candidate')], [true, false], roles.join(' '));
	if (!isFullForm) {
		// The rest of the test only checks the puts acknowledged so far.
		await workload.stop();
	}
	await leader.start();
	if (isFullForm) {
		await workload.stop();
	}
	await cluster.assertEqualStores();
	for (const member of cluster.members) {
		assert.deepEqual(await workload.missingAt(member.client), [], `acknowledged puts missing on ${member.name}`);
	}
});

test('cluster: shutdown: a put that was sent before its client received GOAWAY is executed', async () => {
	const cluster = shared();
	const follower = await cluster.follower();
	const { hostname, port } = new URL(follower.clientUrl);
	const socket = connect(Number(port), hostname).on('error', () => {});
	socket.write(Buffer.concat([PREFACE, frame(TYPE.settings, 0, 0)]));
	await once(socket, 'data');
	socket.write(frame(TYPE.settings, ACK, 0));
	const isStopping = new Promise((resolve) => socket.on('data', (bytes: Buffer) => bytes.includes(GOAWAY_PING) && resolve(null)));
	const stopped = follower.stop();
	await isStopping;
	await setTimeout(LINK_DELAY_MS);
	const put = grpcFrame(etcdserverpb.PutRequest.encode({ key: Buffer.from('delayed'), value: Buffer.from('v') }).finish());
	const call = [frame(TYPE.headers, END_HEADERS, 1, block('/etcdserverpb.KV/Put')), frame(TYPE.data, END_STREAM, 1, put)];
	socket.write(Buffer.concat([...call, frame(TYPE.ping, ACK, 0, GOAWAY_PING)]));
	await stopped;
	socket.destroy();
	await follower.start();
	assert.equal(await follower.client.get('delayed'), 'v');
});

fullTest('cluster: shutdown: clients of a stopping member get responses until their connection closes', async () => {
	await withCluster(3, {}, async (cluster) => {
		const leader = await cluster.leader();
		const clients = Array.from({ length: 4 }, () => new KvClient(leader.clientUrl));
		const ends = Array.from({ length: WRITERS }, (_, writer) => putUntilRefused(clients[writer % clients.length] as KvClient, writer));
		await leader.stop();
		const errors = await Promise.all(ends);
		for (const client of clients) {
			client.close();
		}
		const wrong = errors.filter((error) => !(error instanceof RpcError && error.grpcStatus === UNAVAILABLE)).map(String);
		assert.deepEqual(wrong, []);
	});
});

fullTest('cluster: shutdown: a single member has all its data after a stop and restart', async () => {
	// The default connection limit of several API workers can exceed the machine's open file limit, which causes a warning.
	const member = await startMember({ flags: { 'lane-connections-max': '256' } });
	const workload = new PutWorkload({ endpoints: [member.clientUrl], writers: WRITERS, valueBytes: 64 });
	workload.start();
	await workload.progress(PUTS);
	const { code } = await member.stop();
	await workload.stop();
	assert.equal(code, 0);
	const line = member.lines.length;
	await member.start();
	const missing = await workload.missingAt(member.client);
	const warnings = member.lines.slice(line).filter((text) => /"level":"(warn|error|fatal)"/.test(text));
	member.client.close();
	// Stop the member first, because a running member would keep a failed test from ending.
	assert.deepEqual([(await member.stop()).code, missing, warnings], [0, [], []]);
});

/** Sends SIGINT to a leader whose followers are paused. It waits about one election timeout for one of them to take over. */
async function stopSlowly(cluster: Cluster): Promise<Member> {
	const leader = await cluster.leader();
	for (const member of cluster.members) {
		if (member !== leader) {
			member.pause();
		}
	}
	const from = leader.lines.length;
	process.kill(leader.pid, 'SIGINT');
	await eventually(() => leader.lines.slice(from).some((line) => line.includes('received signal')), { what: `${leader.name} to receive the signal` });
	return leader;
}

fullTest('cluster: shutdown: a duplicate SIGINT, as npm sends for one key press, still shuts down gracefully', async () => {
	await withCluster(3, {}, async (cluster) => {
		const leader = await stopSlowly(cluster);
		assert.equal((await leader.kill('SIGINT')).code, 0);
	});
});

/** Must be the last test that uses the shared cluster. */
test('cluster: shutdown: a second SIGINT ends a member immediately', async () => {
	const leader = await stopSlowly(shared());
	const from = leader.lines.length;
	// Signals too close together to be a second key press are ignored, so repeat until one counts.
	await eventually(() => !leader.isRunning || !process.kill(leader.pid, 'SIGINT'), { what: `${leader.name} to exit` });
	assert.deepEqual([statusOf(await leader.ended), leader.lines.slice(from).some((line) => line.includes('"msg":"stopped"'))], [130, false]);
});

/** Returns the exit status as a shell reports it. A signal that arrives just before the exit kills the process, which gives the same status. */
function statusOf({ code, signal }: Ended): number | null {
	return signal === null ? code : 128 + constants.signals[signal];
}
