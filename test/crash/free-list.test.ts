/**
 * Checks LMDB's free list under heavy writes with long-lived readers, by periodically walking all pages. Environment variables: COMMITS, WALK_EVERY
 * and SEED.
 */
// Tier: extended
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { makeTempDirectory } from '../support/cleanup.ts';
import { run } from '../support/processes/run.ts';
import { testSeed } from '../support/seed.ts';
import { FreeListLoad } from './free-list.ts';

const commits = Number(process.env['COMMITS'] ?? 4_000);
const walkEvery = Number(process.env['WALK_EVERY'] ?? 2_000);
const seed = testSeed();
const MEBIBYTE = 2 ** 20;

it(`lmdb: free list: during ${commits} commits with long-lived readers, each page is in one tree or free, and never used twice`, () => {
	const load = new FreeListLoad(makeTempDirectory('free-list'), seed);
	const began = performance.now();
	let walks = 0;
	let lostPagesMax = 0;
	let fileBytesMax = 0;
	while (load.commits < commits) {
		load.commit();
		if (load.commits % walkEvery === 0 || load.commits === commits) {
			const { fileBytes, usedBytes, lostPages, oddities } = load.walk();
			assert.deepEqual(oddities, []);
			walks++;
			lostPagesMax = Math.max(lostPagesMax, lostPages ?? 0);
			fileBytesMax = Math.max(fileBytesMax, fileBytes);
			const sizes = `${Math.round(usedBytes / MEBIBYTE)} of ${Math.round(fileBytes / MEBIBYTE)} MiB in use, ${lostPages} pages lost`;
			console.log(`progress: ${load.commits} commits in ${Math.round((performance.now() - began) / 1_000)} s: ${sizes}`);
		}
	}
	load.close();
	const largest = `the file had ${Math.round(fileBytesMax / MEBIBYTE)} MiB at most, and ${lostPagesMax} pages were neither in a tree nor free`;
	console.log(`figure: ${commits} commits, all pages walked ${walks} times, none found twice; ${largest}`);
});

it('lmdb: free list: LMDB prints no warning while it writes the free list', async () => {
	const program = fileURLToPath(new URL('free-list-child.ts', import.meta.url));
	const args = [program];
	// If the free list is cached from one commit to the next, this seed causes thirty warnings.
	const { code, stderr } = await run(process.execPath, args, { env: { SEED: '23', COMMITS: '12000' }, withinMs: 200_000 });
	assert.deepEqual({ code, stderr }, { code: 0, stderr: '' });
});
