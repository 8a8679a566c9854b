import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { ReadAheadFile } from '../../../../src/storage/lmdb/read-ahead.ts';
import { PAGE_BYTES } from '../../../../src/storage/lmdb/views.ts';
import { makeTempDirectory } from '../../../support/cleanup.ts';

const PAGES = Array.from({ length: 251 }, (_, page) => page);
const CONTENT = Buffer.concat(PAGES.map((page) => Buffer.alloc(PAGE_BYTES, page)));

/** Reads and verifies `count` pages at each page number. Returns the number of pages that each system call read. */
function read(t: TestContext, pages: readonly number[], count = 1): number[] {
	const name = path.join(makeTempDirectory('read-ahead'), 'data');
	fs.writeFileSync(name, CONTENT);
	const file = new ReadAheadFile(fs.openSync(name, 'r'), 1, () => {});
	t.after(() => fs.closeSync(file.descriptor));
	const { mock } = t.mock.method(fs, 'readSync');
	for (const page of pages) {
		const into = Buffer.alloc(count * PAGE_BYTES);
		file.read(page, into);
		assert.ok(into.equals(CONTENT.subarray(page * PAGE_BYTES, (page + count) * PAGE_BYTES)), `page ${page}`);
	}
	return mock.calls.map(({ result }) => (result ?? 0) / PAGE_BYTES);
}

test('read-ahead: consecutive pages are read in growing runs', (t) => {
	assert.deepEqual(read(t, PAGES), [1, 1, 1, 4, 8, 16, 32, 32, 32, 32, 32, 32, 28]);
});

test('read-ahead: scattered pages are read singly', (t) => {
	const scattered = PAGES.map((page) => (37 * page) % PAGES.length);
	assert.deepEqual(new Set(read(t, scattered)), new Set([1]));
});

test('read-ahead: a value that crosses the end of a run starts a new run', (t) => {
	assert.deepEqual(read(t, [0, 3, 6, 9, 12, 15, 18], 3), [3, 3, 3, 4, 5, 6]);
});

test('read-ahead: a page beyond the end of the file is corruption', (t) => {
	assert.throws(() => read(t, [...PAGES, 251]), /page 251: unexpected end of file/);
});
