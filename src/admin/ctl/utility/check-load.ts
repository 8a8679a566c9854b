/** The load generator for the `check` commands. Many clients put random keys over separate connections and record the latencies. */

import { randomBytes } from 'node:crypto';
import { EXIT, Failure } from '../../../base/arguments/failure.ts';
import { MILLISECONDS_PER_SECOND } from '../../../base/duration.ts';
import { longFromNumber } from '../../../protocol/etcdpb/long-id.ts';
import type { Context } from '../command.ts';
import { prefixRange } from '../kv/range.ts';
import { KV, MAINTENANCE } from '../methods.ts';
import { rawBytes } from '../raw-text.ts';
import { type Session, textOfError } from '../session.ts';

export interface Load {
	readonly prefix: string;
	readonly clients: number;
	readonly keyBytes: number;
	readonly valueBytes: number;
	/** Resolves to true when the next request is due, or to false when the test is over. */
	readonly next: () => Promise<boolean>;
	readonly done: () => void;
}

export interface Measured {
	readonly seconds: number;
	/** The latency of each successful request, in seconds. */
	readonly latencies: readonly number[];
	readonly errors: ReadonlyMap<string, number>;
}

const RANDOM_BYTES = 9;
const CLEANUP_MILLISECONDS = 30_000;

export async function putMany({ session }: Context, load: Load): Promise<Measured> {
	const latencies: number[] = [];
	const errors = new Map<string, number>();
	const value = new Uint8Array(load.valueBytes);
	const clients = await connected(session, load);
	const startedAt = performance.now();
	const work = async (client: Session): Promise<void> => {
		while (await load.next()) {
			const key = Buffer.concat([rawBytes(load.prefix), randomBytes(RANDOM_BYTES), Buffer.alloc(load.keyBytes - RANDOM_BYTES)]);
			const sent = performance.now();
			try {
				await client.call(KV.put, { key, value });
				latencies.push((performance.now() - sent) / MILLISECONDS_PER_SECOND);
			} catch (error) {
				const text = textOfError(error);
				errors.set(text, (errors.get(text) ?? 0) + 1);
			}
			load.done();
		}
	};
	await Promise.all(clients.map((client) => work(client).finally(() => client.close())));
	return { seconds: (performance.now() - startedAt) / MILLISECONDS_PER_SECOND, latencies, errors };
}

/** Each client makes a warm-up call, so that no measured request includes the connection setup. */
async function connected(session: Session, { prefix, clients }: Load): Promise<readonly Session[]> {
	const endpoints = await session.endpoints();
	const key = rawBytes(prefix);
	return Promise.all(
		Array.from({ length: clients }, async (_, i) => {
			const client = session.at(endpoints[i % endpoints.length] ?? '');
			await client.call(KV.range, { key, serializable: true });
			return client;
		}),
	);
}

/** Throws if the prefix already has keys, because `cleanUp` would delete them. */
export async function mustBeEmpty({ session }: Context, prefix: string): Promise<void> {
	const { key, end } = prefixRange(prefix);
	const { message } = await session.call(KV.range, { key, range_end: end, limit: longFromNumber(1) });
	if ((message.kvs ?? []).length > 0) {
		throw new Failure(EXIT.invalidInput, `prefix "${prefix}" has keys. Delete with 'quorate ctl del --prefix ${prefix}' first`);
	}
}

export async function cleanUp({ session, flags, out }: Context, prefix: string, isComplete: boolean): Promise<void> {
	const { key, end } = prefixRange(prefix);
	const { message } = await session.call(KV.deleteRange, { key, range_end: end }, CLEANUP_MILLISECONDS);
	const revision = message.header?.revision ?? longFromNumber(0);
	if (isComplete && flags.isOn('auto-compact')) {
		out.line(`Compacting with revision ${revision}`);
		await session.call(KV.compact, { revision, physical: true }, CLEANUP_MILLISECONDS);
		out.line(`Compacted with revision ${revision}`);
	}
	for (const endpoint of isComplete && flags.isOn('auto-defrag') ? await session.endpoints() : []) {
		out.line(`Defragmenting "${endpoint}"`);
		await session.withMember(endpoint, (member) => member.call(MAINTENANCE.defragment, {}, CLEANUP_MILLISECONDS));
		out.line(`Defragmented "${endpoint}"`);
	}
}
