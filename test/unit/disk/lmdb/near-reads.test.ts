/** Gets between puts in order, which go by a cursor that stays open while pages are copied and split under it. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { SeededRandom } from '../../../../src/base/random.ts';
import { openLmdbEngine } from '../../../../src/disk/lmdb/engine.ts';

const ROUNDS = Number(process.env['ROUNDS'] ?? 300);
const KEYS = 20_000;

/** Long ones make trees of several levels. */
const keyOf = (number) => Buffer.from(String(number).padStart(100, '0'));

function openEngine(t, defersCommits) {
	const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'quorate-near-'));
	const engine = openLmdbEngine({ path: directory, trees: ['one', 'two'], mode: 'checkpointed', mapBytes: 2 ** 30, defersCommits });
	t.after(() => {
		engine.close();
		fs.rmSync(directory, { recursive: true });
	});
	return engine;
}

for (const defersCommits of [true, false]) {
	test(`lmdb: near reads: runs of gets, puts and removals find what a map has (commits deferred: ${defersCommits})`, (t) => {
		const engine = openEngine(t, defersCommits);
		const random = new SeededRandom(1);
		const model = [new Map(), new Map()];
		const check = (view, tree, number) => {
			const found = view.get(tree, keyOf(number));
			assert.equal(found === null ? null : Buffer.from(found).toString(), model[tree].get(number) ?? null, `${number} of tree ${tree}`);
		};
		const run = (view, round) => {
			const tree = random.below(2);
			const removals = random.below(3) === 0 ? 20 : 0;
			for (let number = random.below(KEYS), left = random.below(300); left > 0; left--, number += 1 + random.below(3)) {
				check(view, tree, number);
				check(view, random.below(2), Math.max(0, number - 20 + random.below(40)));
				if (random.below(100) < removals) {
					view.remove(tree, keyOf(number));
					model[tree].delete(number);
				} else {
					model[tree].set(number, ''.padEnd(random.below(50) === 0 ? 5_000 : random.below(200), `${round} ${number};`));
					view.put(tree, keyOf(number), Buffer.from(model[tree].get(number)));
				}
			}
		};
		for (let round = 0; round < ROUNDS; round++) {
			engine.write((view) => run(view, round));
			if (random.below(10) === 0) {
				engine.commit();
			}
		}
	});
}

test("lmdb: near reads: they go on behind a value that was too large for the binding's buffer", (t) => {
	const engine = openEngine(t, true);
	const found = engine.write((view) => {
		view.put(1, keyOf(0), new Uint8Array(20 * 2 ** 20));
		for (const number of [99, ...Array.from({ length: 20 }, (_, i) => i)]) {
			view.put(0, keyOf(number), Uint8Array.of(number));
		}
		return [view.get(0, keyOf(3))[0], view.get(1, keyOf(0)).length, view.get(0, keyOf(7))[0]];
	});
	assert.deepEqual(found, [3, 20 * 2 ** 20, 7]);
});
