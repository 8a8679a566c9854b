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

/** Gives each new signal the limit that it has in Node 20. */
const LIMIT_LISTENERS = `import { setMaxListeners } from 'node:events';
globalThis.AbortController = class extends AbortController { constructor() { super(); setMaxListeners(10, this.signal); } };`;

test("cluster: ctl: check perf prints no warning about the listeners of its clients' signal", async (t) => {
	const member = await startMember();
	t.after(() => member.kill());
	const env = { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(LIMIT_LISTENERS)}` };
	const { stdout, stderr } = await quorateCtl(member.clientUrl, ['check', 'perf', '--duration=500ms'], { env });
	assert.match(stdout, /Throughput/, stderr);
	assert.doesNotMatch(stderr, /MaxListeners/);
});
