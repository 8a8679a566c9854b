/**
 * Repeatedly kills one loaded member with SIGKILL at random times (KILLS, default 2; SEED). No acknowledged write may be lost, and the store must
 * equal a replay of the whole log into an empty store.
 */
// Tier: extended
// Placement: own

import assert from 'node:assert/strict';
import { cpSync, rmSync } from 'node:fs';
import { test } from 'node:test';
import { BatchResponses } from '../../../src/actors/store/batch-responses.ts';
import { StoreEntries } from '../../../src/actors/store/entries.ts';
import { StoreMeter } from '../../../src/actors/store/metrics.ts';
import type { Index } from '../../../src/base/brand.ts';
import { SeededRandom } from '../../../src/base/random.ts';
import { STORE_TREE_NAMES } from '../../../src/base/store-trees.ts';
import { SILENT } from '../../../src/protocol/interfaces/logger.ts';
import { HashKv } from '../../../src/state/mvcc/hash-kv.ts';
import { openWal } from '../../../src/storage/wal/files/open-wal.ts';
import { delay } from '../../support/eventually.ts';
import { STOPPED_CLOCK } from '../../support/fakes/idle-ports.ts';
import { isFullForm } from '../../support/full-form.ts';
import { PutWorkload } from '../../support/loads/put-workload.ts';
import { startMember } from '../../support/members/member.ts';
import { testSeed } from '../../support/seed.ts';
import { MemoryEngine } from '../../support/storage/memory-engine.ts';

const kills = Number(process.env['KILLS'] ?? 2);
const seed = testSeed();
const WRITERS = 16;
const ALIVE_MS_MAX = isFullForm ? 1_500 : 600;
/** Minimum number of acknowledged puts between two kills. */
const PUTS_MIN = isFullForm ? 1 : 25;
const PAGE = 10_000;
const READ_BYTES = 8 * 2 ** 20;
/** A replay reads the whole log, so it runs only after every tenth kill and after the last. */
const REPLAYED_EVERY = 10;

/** Executes every entry of the log in `dataDir` on an in-memory engine, and returns the resulting hash and revision. */
function replay(dataDir: string): { readonly hash: number; readonly revision: number } {
	const aside = `${dataDir}-replay`;
	cpSync(dataDir, aside, { recursive: true });
	const log = openWal(aside, 1);
	const { before, last } = log.contents();
	assert.equal(before.index, 0, 'the log must not be compacted');
	const engine = new MemoryEngine(STORE_TREE_NAMES);
	const entries = new StoreEntries({ id: '1', boot: 1 }, SILENT, new StoreMeter(STOPPED_CLOCK));
	for (let next = 1; next <= last;) {
		const columns = log.read(next as Index, (last + 1) as Index, READ_BYTES);
		engine.write((view) => entries.execute(view, [columns], new BatchResponses(1)));
		next += columns.terms.length;
	}
	log.close();
	rmSync(aside, { recursive: true });
	const hash = new HashKv(0);
	let outcome = engine.read((view) => hash.step(view, PAGE));
	while (outcome.kind === 'more') {
		outcome = engine.read((view) => hash.step(view, PAGE));
	}
	assert.ok(outcome.kind === 'hash_kv');
	return { hash: outcome.hash, revision: outcome.revision };
}

test(`storage: kills: a loaded member killed at ${kills} random times loses no acknowledged write, and its store equals a replay`, async () => {
	const random = new SeededRandom(seed);
	// Disable log compaction, so that the log can be replayed from the start.
	const member = await startMember({ flags: { 'snapshot-count': '1000000000' } });
	const workload = new PutWorkload({ endpoints: [member.clientUrl], writers: WRITERS, valueBytes: 300, deadlineMs: 500 });
	let replays = 0;
	workload.start();
	for (let kill = 1; kill <= kills; kill++) {
		await workload.progress(PUTS_MIN);
		await delay(random.below(ALIVE_MS_MAX));
		await member.kill();
		const isReplayed = kill % REPLAYED_EVERY === 0 || kill === kills;
		if (isReplayed) {
			await workload.stop();
			const { hash, revision } = replay(member.dataDir);
			await member.start();
			const found = await member.client.hashKv(0, 60_000).catch((error: unknown) => assert.fail(`${String(error)}\n${member.tail()}`));
			assert.deepEqual([found.hash, found.hashRevision], [hash, revision], `kill ${kill}`);
			const missing = await workload.missingAt(member.client).catch((error: unknown) => assert.fail(`${String(error)}\n${member.tail()}`));
			assert.deepEqual(missing, [], `kill ${kill}`);
			replays++;
			workload.use([member.clientUrl]);
			workload.start();
		} else {
			await member.start();
		}
	}
	await workload.stop();
	assert.deepEqual(await workload.missingAt(member.client), []);
	member.client.close();
	await member.stop();
	const { acknowledged, unknown } = workload;
	console.log(
		`figure: seed ${seed}: ${kills} kills, ${acknowledged} puts acknowledged, ${unknown} unknown, none lost; ${replays} states equal to a replay of the log`,
	);
	assert.ok(acknowledged > 20 * kills, `${acknowledged} puts`);
});
