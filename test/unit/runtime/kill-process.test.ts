// Needs: namespaces
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from '../../support/processes/run.ts';

const SUBJECT = new URL('../../../src/runtime/kill-process.ts', import.meta.url).href;
const IN_WORKER = `import('${SUBJECT}').then(({ killProcess }) => killProcess())`;
/** The main thread gives up after a minute, so that a failure leaves no process behind. */
const STUCK_MAIN = `
	new worker_threads.Worker(${JSON.stringify(IN_WORKER)}, { eval: true }).on('online', () => {
		Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 60_000);
		process.exit(1);
	});`;

test('runtime: kill process: a worker kills process 1 of a container while its main thread is stuck', async () => {
	const args = ['--map-root-user', '--pid', '--fork', process.execPath, '--eval', STUCK_MAIN];
	const { code, stderr } = await run('unshare', args, { withinMs: 120_000 });
	assert.equal(code, 137, stderr);
});
