import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listFolders, totalsOf } from '../../../../src/state/usage/folder-totals.ts';
import { Folders } from '../../../../src/state/usage/folders.ts';
import { largestFolders } from '../../../../src/state/usage/largest-folders.ts';
import fc from '../../../support/fast-check.ts';

function totalsWith(sizes: Readonly<Record<string, number>>) {
	const folders = new Folders();
	for (const [key, bytes] of Object.entries(sizes)) {
		folders.changed(Buffer.from(key), 1, bytes);
	}
	return totalsOf(folders.all);
}

function named(rows: readonly { readonly prefix: Uint8Array; readonly bytes: number }[] | null) {
	return rows?.map(({ prefix, bytes }) => [Buffer.from(prefix).toString(), bytes]);
}

const SIZES = { '/registry/pods/a/1': 500, '/registry/pods/b/1': 300, '/registry/events/1': 150, '/jobs/1': 50 };

test('space: largest folders: a folder that holds nearly all of its parent is skipped in favor of its subfolders', () => {
	assert.deepEqual(named(largestFolders(totalsWith(SIZES), 3)), [
		['', 500 - 300],
		['/registry/pods/a/', 500],
		['/registry/pods/b/', 300],
	]);
});

test('space: largest folders: the shares cover all keys and bytes exactly once', async () => {
	const key = fc.string({ unit: fc.constantFrom('/', 'a', 'b', 'c'), minLength: 1, maxLength: 8 });
	await fc.assert(
		fc.property(fc.dictionary(key, fc.nat({ max: 100 })), fc.integer({ min: 1, max: 12 }), (sizes, most) => {
			const totals = totalsWith(sizes);
			const shares = largestFolders(totals, most);
			assert.ok(shares.length <= most);
			for (const { prefix, keys, bytes } of shares) {
				const inner = shares.filter((each) => each.prefix !== prefix).map((each) => Buffer.from(each.prefix).toString());
				const own = Object.entries(sizes).filter(([name]) => {
					const longest = [...inner, Buffer.from(prefix).toString()].filter((each) => name.startsWith(each)).sort((a, b) => b.length - a.length)[0];
					return longest === Buffer.from(prefix).toString();
				});
				assert.deepEqual([keys, bytes], [own.length, own.reduce((sum, [, size]) => sum + size, 0)]);
			}
		}),
	);
});

test('space: listing: lists the folders under a prefix, largest first', () => {
	assert.deepEqual(named(listFolders(totalsWith(SIZES), Buffer.from('/registry/'), 3)), [
		['/registry/', 950],
		['/registry/pods/', 800],
		['/registry/pods/a/', 500],
	]);
});

test('space: listing: a partial name lists all folders that start with it', () => {
	assert.deepEqual(named(listFolders(totalsWith(SIZES), Buffer.from('/reg'), 2)), [
		['/reg', 950],
		['/registry/', 950],
	]);
});

test('space: listing: a prefix inside a folder with its own keys yields null', () => {
	assert.equal(listFolders(totalsWith(SIZES), Buffer.from('/jobs/1'), 10), null);
});
