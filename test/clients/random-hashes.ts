/** Plays random histories of a keyspace on a server, and collects the HashKV results for their revisions. */

import { RpcError } from '../support/clients/grpc-client.ts';
import fc from '../support/fast-check.ts';
import type { Member } from '../support/members/member.ts';
import { deleteRange, put, txn } from '../unit/state/mvcc/arbitraries.ts';
import { RPC, toJson, toWire } from '../unit/state/mvcc/kv-wire.ts';

const STEPS = 24;
/**
 * Number of revisions below the last compaction that are also queried. They are rejected, unless an earlier compaction was at exactly that revision.
 */
const BELOW = 6;

/** Compacts at `back` revisions before the newest. */
const compaction = fc.record({ kind: fc.constant('compact' as const), back: fc.nat({ max: 5 }) });
const step = fc.oneof(
	{ weight: 8, arbitrary: put },
	{ weight: 4, arbitrary: deleteRange },
	{ weight: 5, arbitrary: txn },
	{ weight: 2, arbitrary: compaction },
);

export type HashHistory = readonly string[];

/**
 * Plays the history for `seed` on top of the earlier histories. Returns one line per HashKV request. Every revision is queried before and after each
 * compaction, and at the end.
 */
export async function playHistory(server: Member, seed: number): Promise<HashHistory> {
	const lines: string[] = [];
	for (const each of await fc.sample(step, { seed, numRuns: STEPS })) {
		if (each.kind !== 'compact') {
			// A rejected request (an unknown lease, a duplicate key) changes nothing on either system.
			await post(server, `kv/${RPC[each.kind]}`, each.kind === 'txn' ? withoutIgnored(toJson(toWire(each))) : toJson(toWire(each)));
			continue;
		}
		const before = await fetchHashes(server);
		const revision = before.revision - each.back;
		const result = await post(server, 'kv/compaction', JSON.stringify({ revision, physical: true }));
		const after = await fetchHashes(server);
		lines.push(...before.lines, `compact ${revision}: ${result['message'] ?? 'done'}`, ...after.lines);
	}
	return [...lines, ...(await fetchHashes(server)).lines];
}

async function fetchHashes({ client }: Member): Promise<{ readonly revision: number; readonly lines: readonly string[] }> {
	const { hashRevision: revision, compactRevision } = await client.hashKv(0);
	const first = Math.max(1, compactRevision - BELOW);
	const revisions = Array.from({ length: revision - first + 1 }, (_, i) => first + i);
	const lines = revisions.map(async (at) => {
		try {
			const { hash, hashRevision, compactRevision: compacted } = await client.hashKv(at);
			return `${at}: ${hash} at ${hashRevision}, compacted ${compacted}`;
		} catch (error) {
			if (error instanceof RpcError) {
				return `${at}: ${error.message}`;
			}
			throw error;
		}
	});
	return { revision, lines: await Promise.all(lines) };
}

/** etcd 3.7.4 panics when a transaction deletes a key and then puts it with `ignore_value` or `ignore_lease`. */
function withoutIgnored(json: string): string {
	return JSON.stringify(JSON.parse(json, (name, value) => (/^ignore_?(value|lease)$/i.test(name) ? undefined : value)));
}

async function post(server: Member, path: string, body: string): Promise<Record<string, unknown>> {
	const response = await fetch(`${server.clientUrl}/v3/${path}`, { method: 'POST', body });
	return (await response.json()) as Record<string, unknown>;
}
