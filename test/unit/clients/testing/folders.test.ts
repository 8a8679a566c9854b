import assert from 'node:assert/strict';
import { existsSync, mkdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { makeFolder } from '../../../../src/clients/testing/folders.ts';
import { makeTempDirectory } from '../../../support/cleanup.ts';

/** Above the highest process ID of Linux and macOS. */
const DEAD_PID = 2 ** 23;

test('testing library: folders: the folder of a dead process is removed only by its own user', (t) => {
	const parent = makeTempDirectory('folders');
	const leftover = join(parent, `quorate-testing-${DEAD_PID}-a`);
	mkdirSync(leftover);
	const otherUser = t.mock.method(process as { geteuid(): number }, 'geteuid', () => statSync(leftover).uid + 1);
	makeFolder(parent);
	assert.equal(existsSync(leftover), true);
	otherUser.mock.restore();
	makeFolder(parent);
	assert.equal(existsSync(leftover), false);
});
