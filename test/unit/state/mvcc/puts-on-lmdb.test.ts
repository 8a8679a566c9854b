/** Compares puts on LMDB, which reuses its buffers, with the in-memory engine. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { SeededRandom } from '../../../../src/base/random.ts';
import { STORE_TREE_NAMES, TREE } from '../../../../src/base/store-trees.ts';
import { LEASES } from '../../../../src/state/mvcc/lease-tree.ts';
import { openLmdbEngine } from '../../../../src/storage/lmdb/engine.ts';
import { testSeed } from '../../../support/seed.ts';
import { Subject } from './subject.ts';

const LEASE = 7n;
const SIMPLE_PUT = { kind: 'put', lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false };
const put = (key, value, more = {}) => ({ ...SIMPLE_PUT, key: Buffer.from(key), value: Buffer.from(value), ...more });

function onLmdb(t, defersCommits = true) {
	const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'quorate-puts-'));
	const engine = openLmdbEngine({ path: directory, trees: STORE_TREE_NAMES, mode: 'checkpointed', mapBytes: 2 ** 30, defersCommits });
	t.after(() => {
		engine.close();
		fs.rmSync(directory, { recursive: true });
	});
	return new Subject(undefined, engine);
}

function recordsOf({ engine }) {
	const records = [];
	const note = (key, value) => records.push(`${Buffer.from(key).toString('hex')} ${Buffer.from(value).toString('base64')}`) > 0;
	for (const tree of [TREE.latest, TREE.history, TREE.leases]) {
		engine.read((view) => view.scan(tree, new Uint8Array(0), null, note));
	}
	return records;
}

/** Most txns write ascending keys. Sizes cluster around the thresholds at which records are checksummed, looked up or written differently. */
function randomTxn(random) {
	const success = [];
	const step = random.below(4) === 0 ? -1 : 1;
	for (let number = 100 + random.below(100), left = random.below(40); left > 0; left--, number += step * (1 + random.below(2))) {
		const key = `key ${number}`.padEnd(number % 31 === 0 ? 1_870 + (number % 40) : 0, '.');
		const near = [0, 0, 0, 0, 170, 2_048 - 150, 2_048 - 70, 40_000][random.below(8)];
		const value = ''.padEnd(near + random.below(80), `${number} ${left};`);
		const other = [put(key, value, { lease: LEASE }), { kind: 'delete_range', key: Buffer.from(key), rangeEnd: Buffer.alloc(0), prevKv: false }];
		success.push(other[random.below(30)] ?? put(key, value));
	}
	return { kind: 'txn', compares: [], success, failure: [] };
}

for (const defersCommits of [true, false]) {
	test(`mvcc: on lmdb: random txns leave the same bytes as in memory (commits deferred: ${defersCommits})`, (t) => {
		const [stored, inMemory] = [onLmdb(t, defersCommits), new Subject()].map((subject) => {
			const random = new SeededRandom(testSeed());
			subject.write((view) => LEASES.put(view, { id: LEASE, ttl: 10, remaining: 0 }));
			for (let round = 0; round < 200; round++) {
				assert.equal(subject.raw(randomTxn(random)).kind, 'txn');
			}
			return recordsOf(subject);
		});
		assert.deepEqual(stored, inMemory);
	});
}

const DAMAGE = {
	'has a flipped bit': (record) => record.map((byte, at) => (at === 20 ? byte ^ 4 : byte)),
	'is truncated': (record) => record.slice(0, 3),
	'is larger than any buffer': () => new Uint8Array(2 ** 20),
};

for (const [what, damage] of Object.entries(DAMAGE)) {
	test(`mvcc: on lmdb: a put detects that the previous record ${what}`, (t) => {
		const subject = onLmdb(t);
		const key = Buffer.from('k');
		subject.raw(put(key, 'one'));
		subject.engine.write((view) => view.put(TREE.latest, key, damage(view.get(TREE.latest, key))));
		assert.throws(() => subject.raw(put(key, 'two')), { reason: 'store_damaged', message: /tree latest, key 6b/ });
	});
}
