/**
 * Tests tenant limits on several members. A limit set on one member applies on all and survives restarts, and requests that free capacity are always
 * allowed.
 *
 * Also measures how a flooding client delays another client, as the number of puts executed between two of its own. Latencies would depend more on
 * the machine than on quorate.
 */
// Tier: extended
// Placement: own
// Needs: linux
import assert from 'node:assert/strict';
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { after, before, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { quantile } from '../../../src/base/quantile.ts';
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { trackChild } from '../../support/cleanup.ts';
import { AuthClient } from '../../support/clients/auth-client.ts';
import { RpcError } from '../../support/clients/grpc-client.ts';
import { ctlCommand, quorateCtl } from '../../support/clients/quorate-ctl.ts';
import { delay, eventually } from '../../support/eventually.ts';
import { fullTest, isFullForm } from '../../support/full-form.ts';
import { median } from '../../support/median.ts';
import { type Cluster, startCluster } from '../../support/members/cluster.ts';
import { type Member, startMember } from '../../support/members/member.ts';

/** The number of flooding processes. Each keeps BUSY_AT_ONCE puts in flight. */
const FLOODS = Number(process.env['FLOODS'] ?? 2);
const BUSY = fileURLToPath(new URL('../../support/loads/busy-client.ts', import.meta.url));
const BUSY_AT_ONCE = 100;
const BUSY_ADDRESS = '127.0.0.9';
const PUTS = Number(process.env['PUTS'] ?? 9);
const PAUSE_MS = 20;
/** After a pause, all in-flight requests of a flood arrive at once. They spread out again once each has been rejected once or twice. */
const SETTLE_MS = 2_000;
/** The number of latency measurements, each with and without the flood. */
const ROUNDS = 10;
/** Maximum number of puts of a rate-limited flood between two puts of another client. */
const GAP_MAX = 10;
/** Maximum fraction of a flood's in-flight requests that other clients wait for. Without fair queuing they would wait for all of them. */
const SHARE_MAX = 0.5;

async function ctl(member: Member, ...args: readonly string[]): Promise<string> {
	const { code, stdout, stderr } = await quorateCtl(member.clientUrl, args);
	assert.equal(code, 0, stderr);
	return stdout;
}

async function refusalOf(work: Promise<unknown>): Promise<string> {
	try {
		await work;
		return '';
	} catch (error) {
		assert.ok(error instanceof RpcError);
		return `${error.grpcStatus} ${error.message}`;
	}
}

describe('cluster: tenants', () => {
	let cluster: Cluster;

	before(async () => {
		cluster = await startCluster(isFullForm ? 3 : 2, { flags: { 'bcrypt-cost': '4' } });
	});
	after(async () => {
		for (const { client } of cluster.members) {
			client.close();
		}
		await cluster.stopAll();
	});

	test('a limit set on one member applies on all, also after a restart, and deletes free capacity', async () => {
		const [first, second, third = second] = cluster.members as readonly [Member, Member, Member?];
		await second.client.put('/a/0', 'x');
		await ctl(first, 'tenant', 'set', 'a', '--prefix', '/a/', '--max-keys', '2');
		await third.client.put('/a/1', 'x');
		const full = /^8 etcdserver: tenant a has reached its limit of 2 keys; delete keys, or try again in 10 s$/;
		/** A member that has not applied the latest writes may admit the key. Delete it again, because overwriting an existing key is always allowed. */
		const isRefusedBy = async ({ client }: Member): Promise<boolean> => {
			const refusal = await refusalOf(client.put('/a/2', 'x'));
			return refusal === '' ? (await client.delete('/a/2')) > 1 : full.test(refusal);
		};
		await eventually(() => isRefusedBy(second), { what: 'a rejection by another member' });
		await second.client.put('/a/1', 'other');
		await second.client.put('/b/2', 'x');
		await third.stop();
		await third.start();
		await eventually(() => isRefusedBy(third), { what: 'a rejection after the restart' });
		assert.equal(await second.client.delete('/a/0'), 1);
		await second.client.put('/a/2', 'x');
		assert.match(await ctl(first, 'tenant', 'status'), /^a +\d+ B +2 \(100 %\)/m);
		await ctl(second, 'tenant', 'remove', 'a');
		await eventually(async () => (await refusalOf(third.client.put('/a/3', 'x'))) === '', { what: 'a put without limits' });
	});

	test("a user's leases are counted across all members, and root has no limit", async () => {
		const clients = cluster.members.map(({ clientUrl }) => new AuthClient(clientUrl));
		const [client, other] = clients as [AuthClient, AuthClient];
		await client.addOwner('ann', 'ann', '/ann/');
		await ctl(cluster.members[0] as Member, 'tenant', 'set', 'ann', '--prefix', '/ann/', '--for-user', 'ann', '--max-leases', '1');
		const root = await client.enable('root');
		const ann = await client.login('ann', 'ann');
		const grant = (by: AuthClient, token: string) => by.call('/etcdserverpb.Lease/LeaseGrant', pb.LeaseGrantRequest.encode({}).finish(), token);
		assert.equal((await grant(client, ann)).status, 0);
		await eventually(async () => /limit of 1 leases/.test((await grant(other, ann)).message), { what: 'a rejection by another member' });
		assert.equal((await grant(client, root)).status, 0);
		for (const each of clients) {
			each.close();
		}
	});

	test("the lease of ctl lock counts toward its user's limit", async () => {
		const { command, args } = ctlCommand(['lock', '/ann/inner', 'true']);
		const nested = ['lock', '/ann/outer', '--', 'sh', '-c', 'echo locked; exec "$@"', 'sh', command, ...args];
		const lockTwice = async () => {
			const result = await quorateCtl(cluster.members[0].clientUrl, nested, { env: { ETCDCTL_USER: 'ann:ann' } });
			return result.stdout.includes('locked') && result;
		};
		const { stderr } = await eventually(lockTwice, { what: "the previous test's leases to expire" });
		assert.match(stderr, /limit of 1 leases/);
	});
});

describe('cluster: tenants: a client that floods', () => {
	let member: Member;
	let floods: readonly ChildProcess[];

	before(async () => {
		member = await startMember();
		floods = Array.from({ length: FLOODS }, () => spawn(process.execPath, [BUSY, member.clientUrl, BUSY_ADDRESS], { stdio: 'inherit' }));
		floods.forEach(trackChild);
		const isBusy = async (): Promise<boolean> => (await member.client.status(60_000)).revision > FLOODS * BUSY_AT_ONCE;
		await eventually(isBusy, { what: 'a flood' });
	});
	after(async () => {
		for (const flood of floods) {
			flood.kill('SIGKILL');
		}
		member.client.close();
		await member.stop();
	});

	/** Returns the median and p99 put latency in ms of ten clients that pause between puts. Informational only, because it depends on the machine. */
	async function timesOfTen(): Promise<readonly [number, number]> {
		const times: number[] = [];
		const runClient = async (number: number): Promise<void> => {
			for (let i = 0; i < PUTS; i++) {
				const began = performance.now();
				await member.client.put(`modest/${number}`, 'x', 60_000);
				times.push(performance.now() - began);
				await delay(PAUSE_MS);
			}
		};
		await Promise.all(Array.from({ length: 10 }, (_, number) => runClient(number)));
		times.sort((a, b) => a - b);
		return [quantile(times, 0.5), quantile(times, 0.99)];
	}

	/** Alternates between measurements with the flood stopped and running, because the machine's speed varies. */
	async function compareTimes(what: string): Promise<void> {
		const rounds: (readonly [number, number])[][] = [[], []];
		for (let i = 0; i < 2 * ROUNDS; i++) {
			const isAlone = i % 2 === 0;
			for (const flood of floods) {
				flood.kill(isAlone ? 'SIGSTOP' : 'SIGCONT');
			}
			await delay(SETTLE_MS);
			rounds[i % 2]?.push(await timesOfTen());
		}
		const medianOf = (times: readonly (readonly [number, number])[], at: 0 | 1): string => median(times.map((pair) => pair[at])).toFixed(1);
		const [alone, beside] = rounds.map((times) => `${medianOf(times, 0)} and ${medianOf(times, 1)}`);
		console.log(`figure: ten clients, median and p99 in milliseconds: alone ${alone}, beside ${what} ${beside}`);
	}

	/** With `idle`, the flooding processes get only spare CPU time, as if they ran on other machines. With `other`, they get their normal share. */
	function schedule(policy: 'idle' | 'other'): void {
		for (const { pid } of floods) {
			execFileSync('chrt', [`--${policy}`, '--all-tasks', '--pid', '0', `${pid}`]);
		}
	}

	/** Returns the median number of puts executed between two consecutive puts of one client. */
	async function medianGap(puts: number): Promise<number> {
		const gaps: number[] = [];
		let last = await member.client.put('modest', 'x', 60_000);
		for (let i = 0; i < puts; i++) {
			const next = await member.client.put('modest', 'x', 60_000);
			gaps.push(next - last);
			last = next;
		}
		return median(gaps);
	}

	// With few CPUs, other clients wait little even without a tenant. A unit test covers the fair queuing itself.
	fullTest('once it has a tenant, other clients do not wait for all its requests', async () => {
		await ctl(member, 'tenant', 'set', 'busy', '--prefix', 'busy/');
		const gap = await medianGap(PUTS);
		assert.ok(gap < SHARE_MAX * FLOODS * BUSY_AT_ONCE, `${gap} puts between two of another client`);
		await compareTimes(`a tenant with ${FLOODS * BUSY_AT_ONCE} puts at a time`);
		schedule('idle');
		await compareTimes('the same tenant on separate CPUs');
		schedule('other');
	});

	test('with a rate limit, it barely affects other clients', async () => {
		await ctl(member, 'tenant', 'set', 'busy', '--prefix', 'busy/', '--max-requests', '2');
		// Requests that were already in flight are still executed, but they are too few to affect half of this many gaps.
		const gap = await medianGap((3 * FLOODS * BUSY_AT_ONCE) / GAP_MAX);
		assert.ok(gap <= GAP_MAX, `${gap} puts between two of another client`);
		if (isFullForm) {
			await compareTimes('the same tenant limited to 2 requests per second');
		}
	});
});
