/** The supervisor ends a pod whose API thread hangs during the shutdown, without relying on the kubelet. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { EXIT_CODES } from '../../src/base/exit-codes.ts';
import { startScript } from '../support/processes/child-process.ts';

const MEMBER = fileURLToPath(new URL('../unit/runtime/threads/fixtures/failing-member.ts', import.meta.url));
const GRACE_PERIOD_MS = 60_000;
const STEPS = { 'pod-hung': 'closes its listeners', 'pod-hung-leaving': 'leaves the cluster' };

for (const [how, step] of Object.entries(STEPS)) {
	test(`supervisor: stop: a pod that hangs while it ${step} exits within its grace period`, { timeout: GRACE_PERIOD_MS }, async (t) => {
		const child = startScript(MEMBER, [how]);
		t.after(() => child.process.kill('SIGKILL'));
		const { code, output } = await child.ended;
		assert.equal(code, EXIT_CODES.stop_timed_out, output);
	});
}
