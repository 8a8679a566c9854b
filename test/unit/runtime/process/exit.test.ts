import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { makeTempDirectory } from '../../../support/cleanup.ts';

const EXITING = fileURLToPath(new URL('../../cli/fixtures/exiting.ts', import.meta.url));

test('cli: exit: a thread that is stuck in the kernel neither blocks the exit nor changes its code', () => {
	const pipe = join(makeTempDirectory('exit'), 'pipe');
	assert.equal(spawnSync('mkfifo', [pipe]).status, 0);
	const { status, signal, stdout, stderr } = spawnSync(process.execPath, [EXITING, pipe], { encoding: 'utf8', timeout: 20_000 });
	assert.deepEqual({ status, signal, stdout, stderr }, { status: 7, signal: null, stdout: 'a listener of the exit\n', stderr: '' });
});
