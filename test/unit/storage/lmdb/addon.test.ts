/** The fixes in the compiled LMDB addon. Each of the first three seeds fails if either fix to the free list is removed. */
// Tier: extended
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { readNewerMetaPage } from '../../../../src/storage/lmdb/meta-page.ts';
import { PAGE_BYTES } from '../../../../src/storage/lmdb/views.ts';
import { walkPages } from '../../../../src/storage/lmdb/walk.ts';
import { makeTempDirectory } from '../../../support/cleanup.ts';
import { run } from '../../../support/processes/run.ts';

const SEEDS = Number(process.env['SEEDS'] ?? 3);
const CHURN = join(import.meta.dirname, 'churn.ts');
const ENVIRONMENTS = { fixed: {}, published: { PREBUILDS_ONLY: '1' } };

async function churn(binary, directory, { pageBytes, seed, changes, overwrites = 0 }): Promise<void> {
	const args = [CHURN, directory, pageBytes, seed, changes, overwrites].map(String);
	const { stdout, stderr } = await run(process.execPath, args, { env: ENVIRONMENTS[binary] });
	assert.equal(stdout, `${binary}\n`, stdout === 'published\n' ? 'run npm run addon' : `seed ${seed}: ${stderr}`);
}

test('lmdb: addon: no commit fails and no record is lost while the free list grows and shrinks', async () => {
	for (let seed = 1; seed <= SEEDS; seed++) {
		const directory = makeTempDirectory('churn');
		await churn('fixed', directory, { pageBytes: 256, seed, changes: 60_000 });
		fs.rmSync(directory, { recursive: true });
	}
});

test('lmdb: addon: no commit fails and no record is lost while large commits overwrite scattered keys', async () => {
	for (let seed = 1; seed <= SEEDS; seed++) {
		const directory = makeTempDirectory('churn');
		await churn('fixed', directory, { pageBytes: 1_024, seed, changes: 15_000, overwrites: 2_500 });
		fs.rmSync(directory, { recursive: true });
	}
});

test('lmdb: addon: it and the published binary can write one file in turn, and every page stays either used or free', async () => {
	const directory = makeTempDirectory('churn');
	for (const [seed, binary] of ['published', 'fixed', 'published', 'fixed'].entries()) {
		await churn(binary, directory, { pageBytes: PAGE_BYTES, seed, changes: 10_000, overwrites: 2_500 });
	}
	const descriptor = fs.openSync(join(directory, 'data.mdb'), 'r');
	const meta = readNewerMetaPage(descriptor, directory);
	const { lostPages } = walkPages({ descriptor, meta, wholeBytesMax: Number.POSITIVE_INFINITY, visit: () => {} });
	fs.closeSync(descriptor);
	assert.equal(lostPages, 0);
});
