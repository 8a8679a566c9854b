/**
 * A smaller version of bench/cases/million-keys.ts for regular runs: many keys with several versions on one member. The data must survive a kill and a
 * compaction, ranges over all keys must be complete, and other requests must still be served. KEYS is the number of keys.
 */
// Tier: extended
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { fillManyKeys, MANY_KEYS_RANGE, type ManyKeys, manyKey, manyValueHead } from '../../support/loads/many-keys.ts';
import { type Member, startMember } from '../../support/members/member.ts';

const MANY: ManyKeys = { keys: Number(process.env['KEYS'] ?? 1_000), versions: 5, valueBytes: 256 };
const ALL = { rangeEnd: MANY_KEYS_RANGE.end, deadlineMs: 60_000 } as const;

let member: Member;

before(async () => {
	member = await startMember();
	await fillManyKeys(member.clientUrl, MANY);
});
after(() => member.stop());

/** Asserts that a range returns every key once, in order, with the value of `version`. */
async function assertAllKeys(version: number, revision = 0): Promise<void> {
	const { kvs, count, more } = await member.client.range(MANY_KEYS_RANGE.from, { ...ALL, revision });
	assert.deepEqual([kvs.length, count, more], [MANY.keys, MANY.keys, false]);
	kvs.forEach(({ key, value }, at) => {
		assert.equal(key, manyKey(at));
		assert.ok(value.startsWith(manyValueHead(at, version)), `${key}: ${value.slice(0, 40)}`);
	});
}

test('cluster: many keys: a range returns all keys, at the current and an older revision', async () => {
	await assertAllKeys(MANY.versions);
	const { kvs } = await member.client.range(manyKey(MANY.keys - 1));
	assert.equal(kvs[0]?.version, MANY.versions);
	// The last txn of version 2 may be overtaken by the first ones of version 3, but not by 8 others.
	const revisionsOfVersion = MANY.keys / 100;
	const middle = await member.client.range(MANY_KEYS_RANGE.from, { ...ALL, revision: 1 + 2 * revisionsOfVersion + 8, limit: 100 });
	assert.equal(middle.count, MANY.keys);
});

test('cluster: many keys: all keys survive a kill', async () => {
	await member.kill();
	await member.start();
	await assertAllKeys(MANY.versions);
});

test('cluster: many keys: a compaction of all old versions leaves the newest, while clients put and get', async () => {
	const { revision } = await member.client.range(manyKey(0));
	let isOver = false;
	const others = (async () => {
		for (let i = 0; !isOver; i++) {
			await member.client.put('other', String(i));
			assert.equal(await member.client.get('other'), String(i));
		}
	})();
	await member.client.compact(revision, 60_000);
	isOver = true;
	await others;
	await assertAllKeys(MANY.versions);
	await assert.rejects(member.client.range(manyKey(0), { revision: revision - 1 }), /compacted/);
});
