/** The reuse of freed pages, under the store's pattern of writes: each update appends to one tree and overwrites a random key of another. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { SeededRandom } from '../../../../src/base/random.ts';
import { openLmdbEngine } from '../../../../src/storage/lmdb/engine.ts';
import { readNewerMetaPage } from '../../../../src/storage/lmdb/meta-page.ts';
import { walkPages } from '../../../../src/storage/lmdb/walk.ts';
import { makeTempDirectory } from '../../../support/cleanup.ts';

const KEYS = 10_000;
const UPDATES_PER_COMMIT = 500;
const keyOf = (number) => Buffer.from(String(number).padStart(8, '0'));

/** The appended records beyond `historyMax` are deleted in bursts, as by a compaction. */
function openStore(context, historyMax) {
	const path = makeTempDirectory('page-reuse');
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

test('lmdb: page reuse: the file of a regularly compacted store stops growing', (context) => {
	const { engine, commit } = openStore(context, 40_000);
	commit(200);
	const before = engine.sizes().fileBytes;
	commit(600);
	assert.ok(engine.sizes().fileBytes <= 1.1 * before, `the file grew from ${before} to ${engine.sizes().fileBytes} bytes`);
});

test('lmdb: page reuse: every page stays either used or free', (context) => {
	const { file, commit } = openStore(context, 40_000);
	commit(200);
	const descriptor = fs.openSync(file, 'r');
	context.after(() => fs.closeSync(descriptor));
	const meta = readNewerMetaPage(descriptor, file);
	assert.equal(walkPages({ descriptor, meta, wholeBytesMax: Number.POSITIVE_INFINITY, visit: () => {} }).lostPages, 0);
});

test('lmdb: page reuse: the records that survive a compaction fill more than half of their pages', (context) => {
	const { engine } = openStore(context, 0);
	const [records, recordBytes] = [40_000, 500];
	engine.write((view) => {
		for (let revision = 0; revision < records; revision++) {
			view.put(0, keyOf(revision), Buffer.alloc(recordBytes));
		}
		for (let revision = 0; revision < records; revision++) {
			if (revision % 5 !== 0) {
				view.remove(0, keyOf(revision));
			}
		}
	});
	const share = ((records / 5) * recordBytes) / engine.sizes().usedBytes;
	assert.ok(share > 0.5, `the records fill ${share} of the pages in use`);
});
