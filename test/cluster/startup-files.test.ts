/** What a member does about the files of its own installation: the LMDB addon and the code cache. */
import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { test } from 'node:test';
import { makeTempDirectory } from '../support/cleanup.ts';
import { eventually } from '../support/eventually.ts';
import { startMember } from '../support/member.ts';

// Only the built program has a code cache.
process.env['QUORATE_DIST'] = '1';

test('cluster: startup: only a member with the published LMDB binary warns of it', async () => {
	const warned = [];
	for (const env of [{}, { PREBUILDS_ONLY: '1' }]) {
		const member = await startMember({ env });
		member.client.close();
		await member.stop();
		warned.push(member.lines.some((line) => line.includes('the published LMDB binary is in use')));
	}
	assert.deepEqual(warned, [false, true]);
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
