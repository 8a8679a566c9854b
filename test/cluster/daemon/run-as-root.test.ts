/** Starts a member as root on the data directory of another user. */
// Tier: extended
// Needs: root
import assert from 'node:assert/strict';
import { lchownSync, lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { quorateCtl } from '../../support/clients/quorate-ctl.ts';
import { startMember } from '../../support/members/member.ts';

const NOBODY = 65_534;

test("cluster: run as root: new files get the directory's owner, even if the member is killed", async (t) => {
	const member = await startMember();
	t.after(() => member.kill());
	const paths = () => ['', ...readdirSync(member.dataDir, { recursive: true, encoding: 'utf8' })].map((name) => join(member.dataDir, name));
	await member.stop();
	for (const path of paths()) {
		lchownSync(path, NOBODY, NOBODY);
	}
	await member.start();
	await member.client.put('key', 'value');
	assert.equal((await quorateCtl(member.clientUrl, ['defrag', '--command-timeout=60s'])).code, 0);
	await member.kill();
	// The next start deletes these files without opening them.
	const kept = paths().filter((path) => !/lock\.mdb$|\.tmp$/.test(path) && !lstatSync(path).isSocket());
	const ownedByRoot = kept.filter((path) => lstatSync(path).uid !== NOBODY);
	assert.deepEqual(ownedByRoot, []);
});
