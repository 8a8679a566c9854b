import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { removeGradually } from '../../../../src/storage/fs/remove-gradually.ts';
import { makeTempDirectory } from '../../../support/cleanup.ts';
import { eventually } from '../../../support/eventually.ts';

test('remove gradually: the name is removed at once, and the file then shrinks to its last step', async (t) => {
	const file = path.join(makeTempDirectory('remove'), 'large');
	fs.writeFileSync(file, Buffer.alloc(9 * 2 ** 20));
	const descriptor = fs.openSync(file, 'r');
	t.after(() => fs.closeSync(descriptor));
	await removeGradually(file);
	assert.equal(fs.existsSync(file), false);
	await eventually(() => fs.fstatSync(descriptor).size === 2 ** 20, { what: 'the file to shrink' });
});

test('remove gradually: a missing file is not an error', async () => {
	await assert.doesNotReject(removeGradually(path.join(makeTempDirectory('remove'), 'missing')));
});
