/** `quorate ctl` runs on the installed Node, which may be as old as 20.0. */
// Tier: extended
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { quorateCtl } from '../../support/clients/quorate-ctl.ts';
import { startMember } from '../../support/members/member.ts';

test('cluster: ctl: a lock is taken without AbortSignal.any, which Node added in 20.3', async (t) => {
	const member = await startMember();
	t.after(() => member.kill());
	const env = { NODE_OPTIONS: '--import=data:text/javascript,delete(AbortSignal.any)' };
	const { stdout, stderr } = await quorateCtl(member.clientUrl, ['lock', 'name', 'echo', 'locked'], { env });
	assert.equal(stdout, 'locked\n', stderr);
});
