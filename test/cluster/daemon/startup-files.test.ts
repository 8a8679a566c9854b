/** What a member does about the files of its own installation: the LMDB addon and the code cache. */
// Tier: extended
import assert from 'node:assert/strict';
import { cpSync, existsSync, globSync, realpathSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { eventually } from '../../support/eventually.ts';
import { startMember } from '../../support/members/member.ts';
import { run } from '../../support/processes/run.ts';

// Only the built program has a code cache.
process.env['QUORATE_DIST'] = '1';

const PUBLISHED_LMDB = { PREBUILDS_ONLY: '1' };

async function addonGauge(member): Promise<string | undefined> {
	return /^quorate_lmdb_addon_patched (\d)$/m.exec(await (await fetch(`${member.clientUrl}/metrics`)).text())?.[1];
}

test('cluster: startup: without the patched LMDB addon, a member exits with the command that compiles it, and creates no data', async () => {
	const root = realpathSync(makeTempDirectory('no-addon'));
	cpSync('dist', join(root, 'dist'), { recursive: true, filter: (path) => !/^dist.(lmdb|compile-cache)$/.test(path) });
	symlinkSync(resolve('node_modules'), join(root, 'node_modules'));
	const { code, stderr } = await run(process.execPath, [join(root, 'dist/src/cli/main.js'), '--data-dir', join(root, 'data')]);
	assert.equal(code, 1, stderr);
	assert.ok(stderr.includes(`run: npm run addon --prefix '${root}' (to start anyway, set --unsafe-allow-unpatched-lmdb)`), stderr);
	assert.equal(existsSync(join(root, 'data')), false);
});

test('cluster: startup: only a member with the published LMDB binary reports it, in its log and in a metric', async () => {
	const reports = [];
	for (const env of [{}, PUBLISHED_LMDB]) {
		const member = await startMember({ env, flags: { 'unsafe-allow-unpatched-lmdb': 'true' } });
		const gauge = await addonGauge(member);
		member.client.close();
		await member.stop();
		reports.push([gauge, member.lines.some((line) => line.includes('the published LMDB binary is in use'))]);
	}
	assert.deepEqual(reports, [
		['1', false],
		['0', true],
	]);
});

test("cluster: startup: a thread's code cache is saved while the member runs", async () => {
	const cache = makeTempDirectory('code-cache');
	const member = await startMember({ flags: { placement: 'single' }, env: { NODE_COMPILE_CACHE: cache } });
	try {
		await eventually(() => globSync('actors-*', { cwd: cache }).length > 0, { what: 'the cache file' });
	} finally {
		member.client.close();
		await member.kill();
	}
});
