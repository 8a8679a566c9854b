/**
 * Tests leases on three real members. Any member serves them, and a leader change neither expires a lease early nor resets its TTL. A lease expired
 * early if its key disappears less than one TTL after the last grant or renewal was sent. A reader can only observe the deletion late, so delays
 * cause no false failures.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LeaseClient } from '../../support/clients/lease-client.ts';
import { delay, eventually } from '../../support/eventually.ts';
import { type Cluster, useCluster } from '../../support/members/cluster.ts';

const WITHIN_MS = 120_000;
const RENEW_EVERY_MS = 500;
/** TTL in seconds of the lease that is not renewed when the leader is killed. */
const TTL = 8;

const cluster = useCluster(3);

async function withClients(work: (clients: ReadonlyMap<string, LeaseClient>, members: Cluster) => Promise<void>): Promise<void> {
	const clients = new Map(cluster().members.map(({ name, clientUrl }) => [name, new LeaseClient(clientUrl)]));
	try {
		await work(clients, cluster());
	} finally {
		for (const client of clients.values()) {
			client.close();
		}
	}
}

/** Renews a lease on each member in rotation. A failed attempt moves on to the next member. */
class Renewer {
	readonly #clients: readonly LeaseClient[];
	readonly #id: bigint;
	/** The number of renewals that reported the lease as not found. */
	notFound = 0;
	renewed = 0;
	/** When the last renewal that got a response was sent. */
	lastSentAt = 0;
	#isStopping = false;
	readonly #running: Promise<void>;

	constructor(clients: readonly LeaseClient[], id: bigint) {
		this.#clients = clients;
		this.#id = id;
		this.#running = this.#run();
	}

	async stop(): Promise<void> {
		this.#isStopping = true;
		await this.#running;
	}

	async #run(): Promise<void> {
		for (let attempt = 0; !this.#isStopping; attempt++) {
			const client = this.#clients[attempt % this.#clients.length] as LeaseClient;
			const sentAt = performance.now();
			const ttl = await client.renew(this.#id, 2_000).catch(() => null);
			if (ttl !== null) {
				this.lastSentAt = sentAt;
				this.renewed += ttl > 0 ? 1 : 0;
				this.notFound += ttl > 0 ? 0 : 1;
			}
			await delay(RENEW_EVERY_MS);
		}
	}
}

function deletedAt(cluster: Cluster, key: string): Promise<number> {
	return eventually(
		async () => {
			const member = cluster.awake[0];
			return (await member?.client.get(key, { deadlineMs: 2_000 })) === null ? performance.now() : null;
		},
		{ what: `${key} to be deleted`, withinMs: WITHIN_MS, everyMs: 250 },
	);
}

test('cluster: leases: every member grants, renews, reports and revokes leases, whether or not it is the leader', async () => {
	await withClients(async (clients, cluster) => {
		const names = cluster.members.map(({ name }) => name);
		for (const [i, name] of names.entries()) {
			const here = clients.get(name) as LeaseClient;
			const next = clients.get(names[(i + 1) % 3] as string) as LeaseClient;
			const id = i === 0 ? 2n ** 63n - 1n : BigInt(-i);
			assert.deepEqual(await here.grant(id, 600), { id, ttl: 600 });
			await next.put(`${name}/b`, id);
			await here.put(`${name}/a`, id);
			assert.equal(await next.renew(id), 600);
			const { ttl, granted, keys } = await next.timeToLive(id, true);
			assert.deepEqual([granted, keys], [600, [`${name}/a`, `${name}/b`]]);
			assert.ok(ttl > 500 && ttl <= 600, `${ttl} s are left of 600`);
			await next.revoke(id);
			assert.equal(await here.renew(id), 0);
			assert.deepEqual(await here.timeToLive(id, true), { ttl: -1, granted: 0, keys: [] });
		}
	});
});

test('cluster: leases: killing the leader neither expires a lease early nor resets its TTL, and a renewed lease survives', async () => {
	await withClients(async (clients, cluster) => {
		const leader = await cluster.leader();
		const others = [...clients].filter(([name]) => name !== leader.name).map(([, client]) => client);
		const [client] = others as [LeaseClient];
		await client.grant(2n, 20);
		await client.put('kept', 2n);
		const renewer = new Renewer(others, 2n);
		const grantedAt = performance.now();
		await client.grant(1n, TTL);
		await client.put('left', 1n);
		// Wait until well after half the TTL, which is when the remaining time is replicated.
		await eventually(async () => (await client.timeToLive(1n)).ttl <= TTL / 4, {
			what: 'a quarter of the TTL to remain',
			withinMs: WITHIN_MS,
			everyMs: 250,
		});
		await leader.kill('SIGKILL');
		const next = await cluster.leader();
		const { ttl } = await (clients.get(next.name) as LeaseClient).timeToLive(1n);
		assert.ok(ttl <= TTL / 2 + 2, `${ttl} s of ${TTL} are left under the next leader, though half had been replicated`);
		const livedMs = (await deletedAt(cluster, 'left')) - grantedAt;
		assert.ok(livedMs >= TTL * 1_000, `a lease of ${TTL} s expired after ${Math.round(livedMs)} ms`);
		const renewedBefore = renewer.renewed;
		await eventually(() => renewer.renewed > renewedBefore + 3, { what: 'renewals under the next leader', withinMs: WITHIN_MS });
		await renewer.stop();
		assert.equal(renewer.notFound, 0);
		assert.equal(await next.client.get('kept'), 'v');
		await leader.start();
		console.log(`figure: a lease of ${TTL} s lived ${Math.round(livedMs)} ms across the death of its leader, ${ttl} s were left after it`);
	});
});

test('cluster: leases: a paused leader does not expire a lease that was renewed in the meantime (etcd-io/etcd#15247)', async () => {
	await withClients(async (clients, cluster) => {
		const leader = await cluster.leader();
		const others = [...clients].filter(([name]) => name !== leader.name).map(([, client]) => client);
		const [client] = others as [LeaseClient];
		await client.grant(3n, 8);
		await client.put('awake', 3n);
		leader.pause();
		const renewer = new Renewer(others, 3n);
		await cluster.leader();
		// Pause for longer than the TTL, so that the old leader's deadline has passed when it resumes.
		const pausedAt = performance.now();
		await eventually(() => performance.now() - pausedAt > 9_000 && renewer.renewed > 5, {
			what: 'the lease to outlive its TTL',
			withinMs: WITHIN_MS,
		});
		leader.resume();
		await eventually(async () => (await leader.client.put('woken', leader.name, 2_000)) > 0, { what: 'a put through the resumed member' });
		const before = renewer.renewed;
		await eventually(() => renewer.renewed > before + 3, { what: 'renewals after the member resumed', withinMs: WITHIN_MS });
		await renewer.stop();
		assert.equal(renewer.notFound, 0);
		for (const member of cluster.members) {
			assert.equal(await member.client.get('awake'), 'v', `the key on ${member.name}`);
		}
	});
});
