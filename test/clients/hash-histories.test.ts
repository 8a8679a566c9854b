/**
 * Compares HashKV with etcd 3.7. Members and operators use it to compare stores, so the same history must give the same hash, and a compaction at a
 * revision must not change that revision's hash.
 * By default the test compares against etcd's recorded hashes for the first histories (etcd-hashes.json). If HISTORIES is set, it runs a real etcd,
 * and writes that file if it is missing.
 */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { buildEtcd } from '../support/from-etcd/etcd-from-go.ts';
import { type Member, startMember, startNewEtcd } from '../support/members/member.ts';
import { type HashHistory, playHistory } from './random-hashes.ts';

const HISTORIES = Number(process.env['HISTORIES'] ?? 0);
/** Number of histories that are played in sequence on one store. */
const HISTORIES_PER_STORE = 50;
const RECORDED = 8;
const RECORD = fileURLToPath(new URL('etcd-hashes.json', import.meta.url));

async function withServers<T>(servers: readonly Member[], work: () => Promise<T>): Promise<T> {
	try {
		return await work();
	} finally {
		for (const server of servers) {
			server.client.close();
			await server.kill();
		}
	}
}

function readRecord(): readonly HashHistory[] {
	return JSON.parse(readFileSync(RECORD, 'utf8')) as readonly HashHistory[];
}

async function compareWithRecord(): Promise<void> {
	const quorate = await startMember();
	await withServers([quorate], async () => {
		for (const [seed, recorded] of readRecord().entries()) {
			assert.deepEqual(await playHistory(quorate, seed), recorded, `history ${seed}`);
		}
	});
}

async function compareWithEtcd(): Promise<void> {
	const program = await buildEtcd();
	const first: HashHistory[] = [];
	let hashes = 0;
	for (let from = 0; from < HISTORIES; from += HISTORIES_PER_STORE) {
		const servers = [await startMember()];
		await withServers(servers, async () => {
			servers.push(await startNewEtcd(program, { flags: { 'unsafe-no-fsync': 'true' } }));
			for (let seed = from; seed < Math.min(from + HISTORIES_PER_STORE, HISTORIES); seed++) {
				const [ours, theirs] = await Promise.all(servers.map((server) => playHistory(server, seed)));
				assert.deepEqual(ours, theirs, `history ${seed}`);
				hashes += ours?.length ?? 0;
				if (seed < RECORDED) {
					first.push(theirs ?? []);
				}
			}
		});
	}
	if (!existsSync(RECORD)) {
		writeFileSync(RECORD, `${JSON.stringify(first, null, '\t')}\n`);
	}
	assert.deepEqual(readRecord(), first, "the recorded hashes differ from etcd's: remove etcd-hashes.json to record them again");
	console.log(`figure: ${HISTORIES} histories, ${hashes} hashes compared`);
}

test('clients: hashes: each revision has the same hash as in etcd 3.7, before and after its compaction', async () => {
	await (HISTORIES > 0 ? compareWithEtcd() : compareWithRecord());
});
