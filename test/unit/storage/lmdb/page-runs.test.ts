/** The addon's page allocation, under the store's pattern of writes: each update appends to one tree and overwrites a random key of another. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { SeededRandom } from '../../../../src/base/random.ts';
import { openLmdbEngine } from '../../../../src/storage/lmdb/engine.ts';
import { readNewerMetaPage } from '../../../../src/storage/lmdb/meta-page.ts';
import { PAGE_BYTES } from '../../../../src/storage/lmdb/views.ts';
import { walkPages } from '../../../../src/storage/lmdb/walk.ts';
import { makeTempDirectory } from '../../../support/cleanup.ts';

const KEYS = 10_000;
const UPDATES_PER_COMMIT = 500;
const keyOf = (number) => Buffer.from(String(number).padStart(8, '0'));

/** With `historyMax`, the oldest appended records are deleted in bursts, as by a compaction. */
function openStore(context, historyMax = Number.POSITIVE_INFINITY) {
	const path = makeTempDirectory('page-runs');
	const engine = openLmdbEngine({ path, trees: ['history', 'latest'], mapBytes: 2 ** 30, mode: 'checkpointed' });
	context.after(() => engine.close());
	const random = new SeededRandom(1);
	let [oldest, revision] = [0, 0];
	const update = (view) => {
		for (let i = 0; i < UPDATES_PER_COMMIT; i++, revision++) {
			view.put(0, keyOf(revision), Buffer.alloc(revision % 500 === 0 ? random.below(100_000) : 600, revision));
			view.put(1, keyOf(revision < KEYS ? revision : random.below(KEYS)), Buffer.alloc(400, revision));
		}
		for (const end = revision - oldest > historyMax ? oldest + historyMax / 2 : 0; oldest < end; oldest++) {
			view.remove(0, keyOf(oldest));
		}
	};
	const commit = (times) => Array.from({ length: times }, () => engine.write(update));
	return { engine, commit, file: join(path, 'data.mdb') };
}

/** Returns the average length of the runs of pages that the next commit changes. */
function averageRun({ file, commit }): number {
	const before = fs.readFileSync(file);
	commit(1);
	const after = fs.readFileSync(file);
	const pageOf = (bytes, page) => bytes.subarray(page * PAGE_BYTES, (page + 1) * PAGE_BYTES);
	const changed = Array.from({ length: after.length / PAGE_BYTES }, (_, page) => !pageOf(before, page).equals(pageOf(after, page)));
	return changed.filter(Boolean).length / changed.filter((isChanged, page) => isChanged && !changed[page - 1]).length;
}

for (const [name, historyMax] of [
	['a growing store', Number.POSITIVE_INFINITY],
	['a regularly compacted store', 40_000],
]) {
	test(`lmdb: page runs: scattered updates of ${name} write consecutive pages`, (context) => {
		const store = openStore(context, historyMax);
		store.commit(215);
		const pages = averageRun(store);
		assert.ok(pages >= 4, `the average run has ${pages} pages`);
	});
}

test('lmdb: page runs: the file of a regularly compacted store stops growing', (context) => {
	const { engine, commit } = openStore(context, 40_000);
	commit(200);
	const before = engine.sizes().fileBytes;
	commit(600);
	assert.ok(engine.sizes().fileBytes <= 1.1 * before, `the file grew from ${before} to ${engine.sizes().fileBytes} bytes`);
});

test('lmdb: page runs: every page stays either used or free', (context) => {
	const { file, commit } = openStore(context, 40_000);
	commit(200);
	const descriptor = fs.openSync(file, 'r');
	context.after(() => fs.closeSync(descriptor));
	const meta = readNewerMetaPage(descriptor, file);
	assert.equal(walkPages({ descriptor, meta, wholeBytesMax: Number.POSITIVE_INFINITY, visit: () => {} }).lostPages, 0);
});
