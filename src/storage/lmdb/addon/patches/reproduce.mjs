/**
 * Reproduces the defects that the patches in this folder fix. It needs only the package lmdb: `node reproduce.mjs free-list [SEED]` or
 * `node reproduce.mjs merge`. It exits with an error if a commit fails or a record is wrong.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { open } from 'lmdb';

const directory = mkdtempSync(join(tmpdir(), 'lmdb-'));
process.on('exit', () => rmSync(directory, { recursive: true }));
const OPTIONS = { noSubdir: false, mapSize: 2 ** 32, noSync: true, overlappingSync: false, encoding: 'binary', maxFreeSpaceToRetain: 0 };
let random = Math.imul(Number(process.argv[3] ?? 1), 2_654_435_761);

function below(bound) {
	random = (Math.imul(random, 1_664_525) + 1_013_904_223) >>> 0;
	return Math.floor((random / 2 ** 32) * bound);
}

/** Appends and deletes records while readers pin old commits. Small pages make the free list's tree deep after few commits. */
function growAndShrinkFreeList() {
	const db = open({ ...OPTIONS, path: directory, pageSize: 256, maxFreeSpaceToLoad: 1_024 });
	const recordOf = (key) => Buffer.alloc((key * 7_919) % (key % 50 === 0 ? 2_560 : 256), key);
	const pick = (...choices) => choices[below(choices.length)];
	const [changesMax, pinEvery, recordsMax] = [pick(4, 16, 32, 64), pick(1, 5, 30), pick(2_000, 10_000, 20_000)];
	const [live, pins] = [[], []];
	let [last, isGrowing] = [0, true];
	const change = () => {
		isGrowing = live.length < (isGrowing ? recordsMax : recordsMax / 3);
		if (live.length === 0 || below(10) < (isGrowing ? 8 : 2)) {
			live.push(++last);
			db.putSync(last, recordOf(last));
		} else {
			const [key] = live.splice(below(live.length), 1);
			assert.ok(db.getBinary(key)?.equals(recordOf(key)) && db.removeSync(key), `record ${key} was lost`);
		}
	};
	for (let commit = 0; commit < 120_000 / changesMax; commit++) {
		db.transactionSync(() => Array.from({ length: 1 + below(changesMax) }).forEach(change));
		db.resetReadTxn();
		if (below(pinEvery) === 0 && pins.push(db.useReadTransaction()) > 2) {
			pins.shift().done();
		}
	}
}

/** Frees 20,000 scattered pages in one commit, and times the commits that load them. */
function mergeLargeRecord() {
	const db = open({ ...OPTIONS, path: directory, pageSize: 256 });
	const value = Buffer.alloc(200);
	for (const change of [(key) => db.putSync(key, value), (key) => key % 2 === 0 && db.removeSync(key)]) {
		db.transactionSync(() => Array.from({ length: 40_000 }, (_, key) => key).forEach(change));
	}
	for (let commit = 1; commit <= 4; commit++) {
		const start = performance.now();
		db.transactionSync(() => db.putSync(-commit, Buffer.alloc(10_000)));
		process.stdout.write(`commit ${commit}: ${Math.round(performance.now() - start)} ms\n`);
	}
}

const scenario = { 'free-list': growAndShrinkFreeList, merge: mergeLargeRecord }[process.argv[2]];
assert.ok(scenario, 'the argument must be free-list or merge');
scenario();
process.stdout.write('ok\n');
