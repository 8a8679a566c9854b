/**
 * Writes, linearizable reads and lease renewals through given members, none of which may fail. Nothing is retried. Each writer overwrites its own
 * key, so the key's version counts how often the writes were applied.
 */
import assert from 'node:assert/strict';
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import type { ClientTls } from '../../support/clients/client-tls.ts';
import { GrpcClient } from '../../support/clients/grpc-client.ts';
import { KvClient } from '../../support/clients/kv-client.ts';
import { delay, eventually } from '../../support/eventually.ts';

export interface Access {
	readonly endpoint: string;
	readonly tls: ClientTls | null;
	readonly headers: Readonly<Record<string, string>>;
}

interface Codec<Message> {
	encode(message: never): { finish(): Uint8Array };
	decode(bytes: Uint8Array): Message;
}

/** The prefix of all keys. */
export const PREFIX = 'load/';
const WRITERS_PER_MEMBER = 4;
const DEADLINE_MS = 30_000;
const PAUSE_MS = 10;
const TTL = 600;
/** The number of requests that each loop must complete before and after the fault. */
const STEPS = 3;
let keys = 0;

/** Calls a unary method, such as `Lease/LeaseGrant`. */
export function call<Response>(client: GrpcClient, path: string, request: object, codecs: [Codec<unknown>, Codec<Response>]): Promise<Response> {
	const method = {
		path: `/etcdserverpb.${path}`,
		encode: (message: object) => codecs[0].encode(message as never).finish(),
		decode: (bytes: Uint8Array) => codecs[1].decode(bytes),
	};
	return client.call(method, request, DEADLINE_MS);
}

/** Runs `fault` under load. Throws if a request fails, a read is stale, or a write is not applied exactly once. Returns the number of requests. */
export async function underLoad(members: readonly Access[], fault: () => Promise<unknown> | undefined, pauseMs = PAUSE_MS): Promise<number> {
	const kvs = members.map(({ endpoint, tls, headers }) => new KvClient(endpoint, tls, { headers }));
	const leases = members.map(({ endpoint, tls, headers }) => new GrpcClient(endpoint, tls, { headers }));
	try {
		const writers = kvs.flatMap((client) => Array.from({ length: WRITERS_PER_MEMBER }, () => new Writer(client)));
		const readers = kvs.map((client) => () => (writers.at(-1) as Writer).check(client));
		const renewers = await Promise.all(leases.map(newRenewer));
		const requests = await repeatAround([...writers.map((writer) => () => writer.put()), ...readers, ...renewers], fault, pauseMs);
		for (const writer of writers) {
			await writer.check(kvs[0] as KvClient);
		}
		return requests;
	} finally {
		for (const client of [...kvs, ...leases]) {
			client.close();
		}
	}
}

class Writer {
	readonly #client: KvClient;
	readonly #key = `${PREFIX}${keys++}`;
	#acknowledged = 0;

	constructor(client: KvClient) {
		this.#client = client;
	}

	async put(): Promise<void> {
		await this.#client.put(this.#key, String(this.#acknowledged + 1), DEADLINE_MS);
		this.#acknowledged++;
	}

	async check(client: KvClient): Promise<void> {
		const acknowledged = this.#acknowledged;
		const [{ value, version } = { value: '0', version: 0 }] = (await client.range(this.#key, { deadlineMs: DEADLINE_MS })).kvs;
		assert.ok(Number(value) >= acknowledged, `${this.#key}: read put ${value} after put ${acknowledged} was acknowledged`);
		assert.equal(version, Number(value), `${this.#key}: the version must equal the number of puts`);
	}
}

async function newRenewer(client: GrpcClient): Promise<() => Promise<void>> {
	const { ID } = await call(client, 'Lease/LeaseGrant', { TTL }, [pb.LeaseGrantRequest, pb.LeaseGrantResponse]);
	return async () => {
		const renewed = await call(client, 'Lease/LeaseKeepAlive', { ID }, [pb.LeaseKeepAliveRequest, pb.LeaseKeepAliveResponse]);
		assert.equal(Number(renewed.TTL), TTL);
	};
}

/** Repeats each request in its own loop, from before the fault until after it. Returns the number of requests. */
async function repeatAround(requests: readonly (() => Promise<void>)[], fault: () => Promise<unknown> | undefined, pauseMs: number): Promise<number> {
	const counts = requests.map(() => 0);
	let isStopping = false;
	const loops = requests.map(async (request, i) => {
		while (!isStopping) {
			await request();
			counts[i] = (counts[i] ?? 0) + 1;
			await delay(pauseMs);
		}
	});
	const progress = (): Promise<unknown> => {
		const goals = counts.map((count) => count + STEPS);
		return eventually(() => isStopping || goals.every((goal, i) => (counts[i] ?? 0) >= goal), { what: 'every client to make progress' });
	};
	const script = async (): Promise<void> => {
		await progress();
		await fault();
		await progress();
		isStopping = true;
	};
	await Promise.all([script(), ...loops]).finally(() => {
		isStopping = true;
	});
	return counts.reduce((total, count) => total + count, 0);
}
