// Needs: linux
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { after, it } from 'node:test';
import { removeNowFreeLater } from '../../../../src/storage/fs/durable-files.ts';
import { makeTempDirectory, removeTempDirectory } from '../../../support/cleanup.ts';

const base = makeTempDirectory('free-later');
after(() => removeTempDirectory(base));

function openFiles(): number {
	const links = fs.readdirSync('/proc/self/fd').map((name) => `/proc/self/fd/${name}`);
	return links.filter((link) => fs.existsSync(link) && fs.readlinkSync(link).startsWith(base)).length;
}

it('durable files: a directory is removed immediately, and its large files are freed later', async () => {
	const directory = path.join(base, 'stale');
	fs.mkdirSync(path.join(directory, 'inner'), { recursive: true });
	for (const name of ['a', 'inner/b']) {
		fs.writeFileSync(path.join(directory, name), '');
		fs.truncateSync(path.join(directory, name), 2 ** 30);
	}
	const freed = removeNowFreeLater(directory);
	const before = [fs.existsSync(directory), openFiles()];
	await freed;
	assert.deepEqual([...before, openFiles()], [false, 2, 0]);
});
