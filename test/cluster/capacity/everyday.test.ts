/**
 * The short form of test/everyday: well-behaved clients of a member with 512 MiB get no error and no reconnection. It uses the etcd3 package and
 * `fetch`, because CI has no Go.
 */
// Tier: extended
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { after, before, describe, test } from 'node:test';
import { Etcd3, type IOptions } from 'etcd3';
import { KvClient } from '../../support/clients/kv-client.ts';
import { delay, eventually } from '../../support/eventually.ts';
import { type Member, startMember } from '../../support/members/member.ts';
import { freePort } from '../../support/network/free-ports.ts';
import { NO_DELAY } from '../../support/network/link-delay.ts';
import { Relay } from '../../support/network/relay.ts';
import { MemoryGroup } from '../../support/processes/memory-group.ts';

interface Network {
	readonly clients: number;
	readonly rttMs: number;
	/** Whether the link stops for a while, early in the transfer. */
	readonly pauses?: boolean;
}

const MEBIBYTE = 2 ** 20;
const KEYS_PER_MB = 10;
const STORE_MB = 130;
const VALUE_BYTES = 100_000;
const NOISE = createHash('shake128', { outputLength: 1_000_000 }).digest();
const DEADLINE_MS = 60_000;
const PAUSE_MS = 1_500;
const CHUNKS_BEFORE_PAUSE = 20;
const NEARBY: Network = { clients: 1, rttMs: 0 };
/** By default, etcd3 retries refusals, which etcd's Go client does not. */
const ONCE = { execute: (call: () => unknown): unknown => call() };
const NO_RETRIES = { global: ONCE, host: () => ONCE } as unknown as NonNullable<IOptions['faultHandling']>;

let member: Member;
let group: MemoryGroup | null = null;

describe('cluster: everyday', () => {
	before(startAndFill);
	after(async () => {
		await member.kill();
		await eventually(() => group?.remove(), { what: 'the cgroup to be empty' });
	});

	test('cluster: everyday: 40 concurrent puts of 1 MB succeed', () => withClients(NEARBY, (client) => putAtOnce(client, 40)));

	test('cluster: everyday: 100 clients on one address put 1 MB each', () =>
		withClients({ clients: 100, rttMs: 0 }, (client) => putAtOnce(client, 1)));

	test('cluster: everyday: a list of 130 MB succeeds', () => withClients(NEARBY, (client) => list(client, STORE_MB)));

	test('cluster: everyday: 50 distant clients each read a page of 5 MB', () => withClients({ clients: 50, rttMs: 50 }, (client) => list(client, 5)));

	test('cluster: everyday: a distant client that pauses during a list of 60 MB stays connected', () =>
		withClients({ clients: 1, rttMs: 150, pauses: true }, (client) => list(client, 60)));

	test('cluster: everyday: a transaction that puts and reads 25 MB gets its response', () =>
		withClients(NEARBY, async (client) => {
			const { responses } = await client.kv.txn({ success: [{ request_range: rangeOf(25) }, { request_put: { key: Buffer.from('txn') } }] });
			assertListed(responses[0]?.response_range.kvs ?? [], 25);
		}));

	test('cluster: everyday: four concurrent JSON lists of 40 MB succeed', async () => {
		await Promise.all(Array.from({ length: 4 }, () => listAsJson(40)));
	});

	test('cluster: everyday: a distant client meets the deadline of its puts beside 1,000 idle connections', async () => {
		const idle = Array.from({ length: 1_000 }, () => new KvClient(member.clientUrl));
		try {
			for (const client of idle) {
				await client.status();
			}
			// With a window of 64 KiB per round trip, these puts would take 73 s.
			await withClients({ clients: 1, rttMs: 300 }, (client) => putAtOnce(client, 16));
		} finally {
			for (const client of idle) {
				client.close();
			}
		}
	});
});

async function startAndFill(): Promise<void> {
	group = MemoryGroup.make('quorate-everyday', 512 * MEBIBYTE);
	if (group === null) {
		console.log('figure: the member has no memory limit, because this user cannot create a cgroup');
	}
	member = await startMember({ wrap: (command, args) => group?.wrap(command, args) ?? { command, args } });
	await withClients(NEARBY, async (client) => {
		for (let lo = 0; lo < STORE_MB * KEYS_PER_MB; lo += KEYS_PER_MB) {
			const success = Array.from({ length: KEYS_PER_MB }, (_, i) => ({ request_put: { key: keyAt(lo + i), value: valueAt(lo + i) } }));
			await client.kv.txn({ success });
		}
	});
}

/** Runs `work` on all clients at once. Fails on an error or a reconnection. */
async function withClients(network: Network, work: (client: Etcd3) => Promise<unknown>): Promise<void> {
	const link = { ...NO_DELAY, roundTrip: network.rttMs, isCut: false };
	const stats = { parts: 0, milliseconds: 0 };
	const port = await freePort();
	const relay = await Relay.open(member.clientUrl, { port, stats, linkOf: () => () => link });
	const clients = Array.from({ length: network.clients }, () => connect(port));
	try {
		const outcomes = Promise.allSettled(clients.map(work));
		if (network.pauses === true) {
			await eventually(() => stats.parts > CHUNKS_BEFORE_PAUSE, { what: 'the transfer to start' });
			link.isCut = true;
			await delay(PAUSE_MS);
			link.isCut = false;
		}
		const errors = (await outcomes).flatMap((outcome) => (outcome.status === 'rejected' ? String(outcome.reason) : []));
		assert.deepEqual({ errors: [...new Set(errors)], connections: relay.opened }, { errors: [], connections: network.clients });
	} finally {
		for (const client of clients) {
			client.close();
		}
		relay.close();
	}
}

function connect(port: number): Etcd3 {
	return new Etcd3({
		hosts: `http://127.0.0.1:${port}`,
		faultHandling: NO_RETRIES,
		defaultCallOptions: () => ({ deadline: Date.now() + DEADLINE_MS }),
		// Each client has its own connection. Unlike grpc-go, grpc-js does not grow its window on a distant link.
		grpcOptions: { 'grpc.use_local_subchannel_pool': 1, 'grpc.max_receive_message_length': -1, 'grpc-node.flow_control_window': 4 * MEBIBYTE },
	});
}

function putAtOnce(client: Etcd3, count: number): Promise<unknown> {
	return Promise.all(Array.from({ length: count }, (_, i) => client.kv.put({ key: Buffer.from(`put/${i}`), value: NOISE })));
}

async function list(client: Etcd3, megabytes: number): Promise<void> {
	assertListed((await client.kv.range(rangeOf(megabytes))).kvs, megabytes);
}

async function listAsJson(megabytes: number): Promise<void> {
	const range = rangeOf(megabytes);
	const body = JSON.stringify({ key: range.key.toString('base64'), range_end: range.range_end.toString('base64') });
	const response = await fetch(`${member.clientUrl}/v3/kv/range`, { method: 'POST', body, signal: AbortSignal.timeout(DEADLINE_MS) });
	const text = await response.text();
	assert.ok(response.ok, text);
	const { kvs } = JSON.parse(text) as { readonly kvs: readonly Record<'key' | 'value', string>[] };
	const decoded = kvs.map(({ key, value }) => ({ key: Buffer.from(key, 'base64'), value: Buffer.from(value, 'base64') }));
	assertListed(decoded, megabytes);
}

function assertListed(kvs: readonly Record<'key' | 'value', Buffer>[], megabytes: number): void {
	assert.equal(kvs.length, megabytes * KEYS_PER_MB);
	for (const [i, { key, value }] of kvs.entries()) {
		assert.ok(key.equals(keyAt(i)) && value.equals(valueAt(i)), `key-value ${i} is wrong`);
	}
}

function rangeOf(megabytes: number): Record<'key' | 'range_end', Buffer> {
	return { key: keyAt(0), range_end: keyAt(megabytes * KEYS_PER_MB) };
}

function keyAt(index: number): Buffer {
	return Buffer.from(`listed/${String(index).padStart(6, '0')}`);
}

function valueAt(index: number): Buffer {
	const offset = (index * 100_003) % (NOISE.length - VALUE_BYTES);
	return NOISE.subarray(offset, offset + VALUE_BYTES);
}
