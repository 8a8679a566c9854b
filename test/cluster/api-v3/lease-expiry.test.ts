/**
 * Thousands of leases, each with a key, expire within the same second: on one member, and on three with a leader change in the middle. All must
 * expire, none early, and writes must continue. The duration and the write latency are printed. LEASES_ALONE, LEASES_SHARED and SECONDS set the size
 * (100,000, 20,000 and 120 in npm run prove).
 */
// Tier: extended
// Placement: own
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { longFromHex } from '../../../src/protocol/etcdpb/long-id.ts';
import { GrpcClient } from '../../support/clients/grpc-client.ts';
import { KvClient } from '../../support/clients/kv-client.ts';
import { delay, eventually } from '../../support/eventually.ts';
import { fullTest, isFullForm } from '../../support/full-form.ts';
import { LeaseStorm } from '../../support/loads/lease-storm.ts';
import { type Cluster, withCluster } from '../../support/members/cluster.ts';

const ALONE = Number(process.env['LEASES_ALONE'] ?? 1_000);
const SHARED = Number(process.env['LEASES_SHARED'] ?? 100);
const SECONDS = Number(process.env['SECONDS'] ?? 4);
const SECONDS_FACTOR_MAX = 8;
const GRANTERS = 64;
const WRITERS = 8;
/** Pause between two puts of each writer. The test measures latency, not throughput. */
const PAUSE_MS = isFullForm ? 10 : 250;
const WITHIN_MS = 180_000;

/** Writers that record the latency of each put. A failed put is retried, and its latency includes the retries. */
class Writes {
	readonly #clients: readonly KvClient[];
	readonly #milliseconds: number[] = [];
	#isStopping = false;
	#running: Promise<unknown> = Promise.resolve();

	constructor(endpoints: readonly string[]) {
		this.#clients = endpoints.map((endpoint) => new KvClient(endpoint));
	}

	start(): void {
		this.#running = Promise.all(Array.from({ length: WRITERS }, (_, writer) => this.#write(writer)));
	}

	async stop(): Promise<string> {
		this.#isStopping = true;
		await this.#running;
		for (const client of this.#clients) {
			client.close();
		}
		const sorted = this.#milliseconds.sort((a, b) => a - b);
		const at = (part: number): string => `${(sorted[Math.floor(part * (sorted.length - 1))] ?? 0).toFixed(1)} ms`;
		return `${sorted.length} puts meanwhile: p50 ${at(0.5)}, p99 ${at(0.99)}, max ${at(1)}`;
	}

	async #write(writer: number): Promise<void> {
		for (let put = 0; !this.#isStopping; put++) {
			const began = performance.now();
			const client = this.#clients[(writer + put) % this.#clients.length] as KvClient;
			await eventually(async () => (await client.put(`other/${writer}`, String(put))) > 0, { what: 'a put', everyMs: 5 });
			this.#milliseconds.push(performance.now() - began);
			await delay(PAUSE_MS);
		}
	}
}

async function transferLeadership(cluster: Cluster): Promise<void> {
	const leader = await cluster.leader();
	const next = await cluster.follower();
	const { memberId } = await next.client.status();
	const grpc = new GrpcClient(leader.clientUrl);
	const encode = (targetID: ReturnType<typeof longFromHex>): Uint8Array => pb.MoveLeaderRequest.encode({ targetID }).finish();
	await grpc.call({ path: '/etcdserverpb.Maintenance/MoveLeader', encode, decode: () => null }, longFromHex(memberId), 10_000);
	grpc.close();
}

/** Grants all leases before the first expires. If the machine is too slow for that, lets them expire and retries with twice the TTL. */
async function begin(endpoints: readonly string[], leases: number): Promise<LeaseStorm> {
	for (let seconds = SECONDS; ; seconds *= 2) {
		const storm = new LeaseStorm({ endpoints, leases, seconds, grantersAtOnce: GRANTERS });
		await storm.begin();
		if (storm.ended === 0) {
			return storm;
		}
		assert.ok(
			seconds < SECONDS_FACTOR_MAX * SECONDS,
			`${storm.ended} of ${leases} leases expired before all were granted, with a TTL of ${seconds} s`,
		);
		await storm.untilExpired(WITHIN_MS);
		storm.close();
	}
}

async function runStorm(cluster: Cluster, leases: number, during: (storm: LeaseStorm) => Promise<void>): Promise<void> {
	const endpoints = cluster.members.map((member) => member.clientUrl);
	const storm = await begin(endpoints, leases);
	try {
		await eventually(() => storm.ended > 0, { what: 'the first lease to expire', withinMs: WITHIN_MS, everyMs: 5 });
		const writes = new Writes(endpoints);
		writes.start();
		await during(storm);
		await storm.untilExpired(WITHIN_MS);
		const wrote = await writes.stop();
		await eventually(async () => (await storm.remaining()) === 0, { what: 'no member to have a lease' });
		console.log(`figure: ${leases} leases on ${endpoints.length}: all revoked ${storm.lastedMs} ms after the second in which they expired; ${wrote}`);
		assert.deepEqual(storm.early(), []);
		await cluster.assertEqualStores();
	} finally {
		storm.close();
	}
}

fullTest('cluster: lease expiry: many leases expire together on one member, none early, while writes continue', async () => {
	await withCluster(1, {}, (cluster) => runStorm(cluster, ALONE, async () => {}));
});

test('cluster: lease expiry: many leases expire together on three members across a leader change, none early', async () => {
	await withCluster(3, {}, (cluster) =>
		runStorm(cluster, SHARED, async (storm) => {
			const former = await cluster.leader();
			await transferLeadership(cluster);
			console.log(`figure: ${storm.ended} of ${SHARED} had expired when ${(await cluster.leader()).name} took over from ${former.name}`);
		}),
	);
});
