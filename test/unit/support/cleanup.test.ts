import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { makeTempDirectory, removeTempDirectory } from '../../support/cleanup.ts';
import { startProgram } from '../../support/processes/child-process.ts';

/** The process runs until it is killed. */
function startUserOf(directory) {
	return startProgram(process.execPath, ['--eval', 'process.stdin.resume()', '--', `--data-dir=${join(directory, 'm1')}`]);
}

async function kill(child) {
	child.process.kill('SIGKILL');
	await child.ended;
}

test('cleanup: a directory is removed only after the last process that uses it has exited', async () => {
	const directory = makeTempDirectory('used');
	const users = [startUserOf(directory), startUserOf(directory)];
	removeTempDirectory(directory);
	const exists = [existsSync(directory)];
	for (const user of users) {
		await kill(user);
		exists.push(existsSync(directory));
	}
	assert.deepEqual(exists, [true, true, false]);
});

test('cleanup: a process that uses another directory does not delay the removal', async (t) => {
	const other = startUserOf(makeTempDirectory('other'));
	t.after(() => kill(other));
	const directory = makeTempDirectory('unused');
	removeTempDirectory(directory);
	assert.equal(existsSync(directory), false);
});
