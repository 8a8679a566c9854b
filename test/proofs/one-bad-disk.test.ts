/**
 * One member's disk is nearly full, or frozen with fsfreeze, under load. Writes through the other members must succeed. Its own clients must get
 * errors only if it is frozen. It must not lead, and must recover automatically. Requires root, for real ext4 mounts. cluster/storage/stalled-disk.test.ts is the short version
 * with injected faults.
 */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { before, test } from 'node:test';
import { CODES } from '../../src/base/error-codes.ts';
import { makeTempDirectory } from '../support/cleanup.ts';
import { RpcError } from '../support/clients/grpc-client.ts';
import { LeaseClient } from '../support/clients/lease-client.ts';
import { delay, eventually } from '../support/eventually.ts';
import { PutWorkload } from '../support/loads/put-workload.ts';
import type { Cluster } from '../support/members/cluster.ts';
import type { Member } from '../support/members/member.ts';
import { withDiskCluster } from './disk-cluster.ts';

const FREE_BYTES = 200_000_000;
/** Twice the server's request timeout, so an error that takes this long is the client's own deadline. */
const DEADLINE_MS = 14_000;
const PUTS = 100;
const LEASE_ID = 1n;
/** Longer than the backoff between two leadership transfers, and than the leader needs to clear an alarm. */
const OBSERVED_MS = 7_000;
const TWO_THREADS = 'raft+peer+watch+api,log+store';
const UNAVAILABLE = [CODES.timeout, CODES.timeout_leader_fail, CODES.storage_stalled].map(({ text }) => text);

const GO_WRITERS = 4;
const WRITER = join(makeTempDirectory('go-writer'), 'writer');

before(() => {
	execFileSync('go', ['build', '-o', WRITER, '../../kubernetes/writer.go'], { cwd: join(import.meta.dirname, 'streams') });
});

type Role = 'leader' | 'follower';

/** Returns the error message, or '' if the request succeeded. */
function errorOf(request: Promise<unknown>): Promise<string> {
	return request.then(
		() => '',
		(error: unknown) => (error instanceof RpcError ? error.message : String(error)),
	);
}

async function http(member: Member, path: string, init: RequestInit = {}): Promise<{ readonly status: number; readonly body: string }> {
	const response = await fetch(`${member.clientUrl}${path}`, { ...init, signal: AbortSignal.timeout(DEADLINE_MS) });
	return { status: response.status, body: await response.text() };
}

async function untilLedByAnother(others: readonly Member[], victimId: string): Promise<void> {
	const isLed = async (member: Member): Promise<boolean> => ![victimId, '0'].includes((await member.client.status()).leader);
	await eventually(async () => (await Promise.all(others.map(isLed))).every(Boolean), { what: 'another leader' });
}

async function putThroughEach(members: readonly Member[]): Promise<void> {
	for (let i = 0; i < PUTS; i++) {
		await Promise.all(members.map((member) => member.client.put(`${member.name}/${i}`, 'v', DEADLINE_MS)));
	}
}

async function pick(cluster: Cluster, role: Role) {
	const victim = await cluster[role]();
	return { victim, victimId: (await victim.client.status()).memberId, others: cluster.members.filter((member) => member !== victim) };
}

/** Runs etcd's Go client with all endpoints during `work`, and returns a line for each put. */
async function withGoWriters(cluster: Cluster, work: (untilMorePuts: () => Promise<void>) => Promise<void>): Promise<readonly string[]> {
	const endpoints = cluster.members.map(({ clientUrl }) => clientUrl).join();
	const outcomes: string[] = [];
	const writers = Array.from({ length: GO_WRITERS }, (_, i) =>
		spawn(WRITER, [endpoints, `go/${i}/`, '14s'], { stdio: ['ignore', 'pipe', 'inherit'] }),
	);
	for (const { stdout } of writers) {
		createInterface({ input: stdout }).on('line', (line) => outcomes.push(line));
	}
	try {
		await work(async () => {
			const count = outcomes.length + GO_WRITERS * PUTS;
			await eventually(async () => outcomes.length >= count, { what: `${count} puts`, withinMs: 120_000 });
		});
	} finally {
		for (const writer of writers) {
			writer.kill();
		}
	}
	return outcomes;
}

async function untilRecovered(cluster: Cluster, victim: Member): Promise<void> {
	await eventually(async () => (await errorOf(victim.client.put('again', 'v'))) === '', { what: `a put through ${victim.name}` });
	await cluster.assertEqualStores();
}

/**
 * Sends one write of each kind concurrently, right after the disk is frozen. The member responds without waiting for its own fsync, so a write can
 * succeed until its store blocks. Such a write must be readable on `other` while the disk is still frozen.
 */
async function requestAll(victim: Member, other: Member, label: string): Promise<void> {
	const [leases, otherLeases] = [new LeaseClient(victim.clientUrl), new LeaseClient(other.clientUrl)];
	try {
		const began = performance.now();
		const [putError, grantError, v2] = await Promise.all([
			errorOf(victim.client.put('k', 'v', DEADLINE_MS)),
			errorOf(leases.grant(LEASE_ID, 60, DEADLINE_MS)),
			http(victim, '/v2/keys/k?value=v', { method: 'PUT' }),
		]);
		console.log(`figure: ${label}: its put, lease grant and v2 write had responses after ${((performance.now() - began) / 1_000).toFixed(1)} s`);
		const value = await other.client.get('k', { deadlineMs: DEADLINE_MS });
		const hasLease = (await otherLeases.leases(DEADLINE_MS)).includes(LEASE_ID);
		const hasV2Key = (await http(other, '/v2/keys/k?quorum=true')).status === 200;
		assert.ok(putError === '' ? value === 'v' : isUnavailable(putError), `put: ${putError || 'acknowledged, but lost'}`);
		assert.ok(grantError === '' ? hasLease : isUnavailable(grantError), `lease grant: ${grantError || 'acknowledged, but lost'}`);
		assert.ok(v2.status === 201 ? hasV2Key : v2.status === 500, `v2 write: status ${v2.status}, stored: ${hasV2Key}`);
	} finally {
		leases.close();
		otherLeases.close();
	}
}

function isUnavailable(error: string): boolean {
	return UNAVAILABLE.some((text) => error.includes(text));
}

async function assertRefusesAndReports(victim: Member): Promise<void> {
	const { client } = victim;
	await eventually(async () => (await http(victim, '/readyz')).status === 503, { what: 'a failing readiness check' });
	for (const request of [() => client.put('k', 'v'), () => client.get('k'), () => client.get('k', { serializable: true })]) {
		assert.match(await errorOf(request()), /storage of this member is stalled/);
	}
	assert.match((await http(victim, '/v2/keys/k')).body, /storage of this member is stalled/);
	assert.match((await http(victim, '/health')).body, /STORAGE STALLED/);
	assert.deepEqual([(await http(victim, '/readyz')).status, (await http(victim, '/livez')).status], [503, 200]);
	assert.match((await http(victim, '/metrics')).body, /^quorate_storage_stalled 1$/m);
}

for (const placement of ['own', 'single']) {
	for (const role of ['follower', 'leader'] as const) {
		test(`one bad disk: ${placement}: a ${role} with 200 MB free fails no put of etcd's Go client`, () =>
			withDiskCluster({ flags: { placement } }, async (cluster, diskOf) => {
				const { victim, victimId, others } = await pick(cluster, role);
				const outcomes = await withGoWriters(cluster, async (untilMorePuts) => {
					await untilMorePuts();
					diskOf(victim).fillUpTo(FREE_BYTES);
					await victim.waitForLog('the disk is nearly full');
					await untilLedByAnother(others, victimId);
					await untilMorePuts();
				});
				const failed = outcomes.filter((line) => !line.startsWith('ok '));
				console.log(`figure: ${placement}, short ${role}: ${failed.length} of ${outcomes.length} puts failed`);
				assert.equal(failed.length, 0, failed[0]);
				assert.match((await http(victim, '/health')).body, /DISK NEARLY FULL/);
				assert.deepEqual(await others[0]?.client.errors(), []);
				diskOf(victim).removeBallast();
				await untilRecovered(cluster, victim);
			}));
	}
}

test('one bad disk: if all members are low on disk, NOSPACE stays raised without a leader change, until a quorum has free space', () =>
	withDiskCluster({ flags: { placement: 'own' } }, async (cluster, diskOf) => {
		const { victim, others } = await pick(cluster, 'leader');
		for (const member of [...others, victim]) {
			diskOf(member).fillUpTo(FREE_BYTES);
		}
		await eventually(async () => (await errorOf(victim.client.put('k', 'v'))).includes(CODES.no_space.text), { what: 'NOSPACE' });
		await delay(OBSERVED_MS / 2);
		const { raftTerm } = await victim.client.status();
		await delay(OBSERVED_MS);
		assert.equal((await victim.client.status()).raftTerm, raftTerm);
		assert.equal(cluster.members.filter(({ lines }) => lines.some((line) => line.includes('clearing alarm'))).length, 0);
		for (const member of others) {
			diskOf(member).removeBallast();
		}
		await untilRecovered(cluster, others[0] as Member);
	}));

for (const placement of ['own', TWO_THREADS, 'single']) {
	for (const role of ['follower', 'leader'] as const) {
		// With a single thread, that thread is blocked in the kernel until the thaw (docs/how-to/disks.md).
		const canRespond = placement !== 'single';
		test(`one bad disk: ${placement}: a ${role} is frozen: the others continue${canRespond ? ', and its clients get errors' : ''}`, () =>
			withDiskCluster({ flags: { placement, 'v2-write-routing': 'forward' }, logsToDisk: true }, async (cluster, diskOf) => {
				const { victim, victimId, others } = await pick(cluster, role);
				const workload = new PutWorkload({ endpoints: cluster.members.map(({ clientUrl }) => clientUrl), writers: 6, isPaced: true });
				workload.start();
				try {
					await workload.progress(PUTS);
					await diskOf(victim).freeze();
					const label = `${placement}, frozen ${role}`;
					const own = canRespond ? requestAll(victim, others[0], label).then(() => assertRefusesAndReports(victim)) : null;
					await Promise.all([own, untilLedByAnother(others, victimId).then(() => putThroughEach(others))]);
				} finally {
					diskOf(victim).thaw();
					await workload.stop();
				}
				await untilRecovered(cluster, victim);
				assert.deepEqual(await workload.missingAt(victim.client), []);
			}));
	}
}

test('one bad disk: own: an idle leader detects its frozen disk without a write, and transfers leadership', () =>
	withDiskCluster({ flags: { placement: 'own' } }, async (cluster, diskOf) => {
		const { victim, victimId, others } = await pick(cluster, 'leader');
		await diskOf(victim).freeze();
		await untilLedByAnother(others, victimId);
		await eventually(async () => (await http(victim, '/health')).status === 503, { what: 'a failing health check' });
	}));
